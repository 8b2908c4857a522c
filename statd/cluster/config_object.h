/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The node's CiliumNetworkDriverNodeConfig in the API server: watches it, and passes each valid
 * configuration on. If it is invalid, the last accepted one stays in use. If it is deleted, the node offers
 * no devices any more, as with a configuration without device managers, and claims keep theirs. What is in use
 * is saved in the state directory, so that this is also true after a restart of statd, and in the object's status, for a
 * reboot. An object whose fields
 * the server hides (common/kube/objects/own_fields.h) is not used either.
 */

#include "common/kube/kube.h"
#include "statd/config/config.h"

#define CONFIG_RESOURCE "ciliumnetworkdrivernodeconfigs"

struct config_object_owner {
	/* A valid configuration: the first one, or another one. Its members are the owner's. */
	void (*accepted)(void *ctx, struct node_config *config);
	/* There is no configuration to start with. what: a description of what is missing. */
	void (*waiting)(void *ctx, const char *what);
	/* The server does not answer, and has not since the start. what: as above. */
	void (*unreadable)(void *ctx, const char *what);
	/* The object has changed. Called after accepted(). */
	void (*changed)(void *ctx);
};

struct config_object {
	struct kube *kube; /* borrowed, like node_name */
	const char *node_name;
	int state_fd; /* the state directory, borrowed */
	const struct config_object_owner *owner;
	void *ctx;
	struct kube_watch *watch;
	bool is_used; /* a configuration was accepted */
	bool is_read; /* the server has said whether the object exists */
	bool is_idle; /* there is none, and there was none before */

	/* the object; uid is NULL if it does not exist */
	char *uid;
	int64_t generation;
	int64_t epoch;  /* grows with the generation, and with each list, which may follow a change of the CRD */
	json_t *status; /* or NULL */
	char *spec;	/* as text, with the annotations that are part of the configuration */
	char *refused;	/* why the spec is not used; NULL: it is */
	char *hidden;	/* the names of the fields that the server hides, or NULL */
	json_t *fields;	/* own_fields_of() the last spec that was whole */
	json_t *guard;	/* own_fields_guard() of that spec */
	int64_t fields_generation;
	bool is_operators; /* operatord has written it */
	struct ip_set ranges; /* of its address pools */
	json_t *last_good;    /* STATUS_LAST_GOOD: the spec that is in use, or NULL */
	/* The last STATUS_IN_USE of this object. The operator keeps these addresses for the node. */
	struct ip_set in_use;
	bool is_in_use_known;
	json_t *shortages;    /* ANNOTATION_SHORTAGES, or NULL */
	json_t *silent;       /* ANNOTATION_SILENT, or NULL */
	bool is_listed; /* it has occurred in the running list */
};

void config_object_init(struct config_object *o, struct kube *kube, const char *node_name,
	int state_fd, const struct config_object_owner *owner, void *ctx);
/* Passes the configuration on that was accepted last, if one is saved. */
void config_object_use_saved(struct config_object *o);
/* Reads the status of a newer version of the object. */
void config_object_take_status(struct config_object *o, const json_t *object);
void config_object_watch(struct config_object *o);
void config_object_close(struct config_object *o);
void config_object_fini(struct config_object *o);

/* A sentence for users if the node does not use the object as it is; the caller's. Otherwise
 * NULL. */
char *config_object_note(const struct config_object *o);
