/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/goals/waiting_commands.h"

#include <utlist.h>

struct waiting_command {
	struct waiting_command *next;
	const struct rpc_conn *conn;
	char *name;
	char *why; /* the last refusal; NULL: there was none */
};

static struct waiting_command *find_command(const struct statd *s, const struct rpc_conn *conn)
{
	struct waiting_command *command = s->waiting_commands;

	while (command && command->conn != conn)
		command = command->next;
	return command;
}

void waiting_command_begin(struct statd *s, const struct rpc_conn *conn, const char *name)
{
	if (!find_command(s, conn))
		s->waiting_commands = NEW(struct waiting_command, .next = s->waiting_commands,
			.conn = conn, .name = xstrdup(name));
}

void waiting_command_refuse(struct statd *s, const struct rpc_conn *conn, const char *why)
{
	struct waiting_command *command = find_command(s, conn);

	if (command)
		str_replace(&command->why, why);
}

void waiting_command_end(struct statd *s, const struct rpc_conn *conn)
{
	struct waiting_command *command = find_command(s, conn);

	if (!command)
		return;
	LL_DELETE(s->waiting_commands, command);
	free(command->name);
	free(command->why);
	free(command);
}

void waiting_commands_describe(const struct statd *s, struct strlist *to)
{
	for (const struct waiting_command *c = s->waiting_commands; c; c = c->next)
		strlist_printf(to, "the service or command %s waits for its network%s%s",
			c->name,
			c->why ? "; its last attempt failed: "
			       : ", as while no DHCP server answers",
			c->why ? c->why : "");
}

void waiting_commands_fini(struct statd *s)
{
	while (s->waiting_commands)
		waiting_command_end(s, s->waiting_commands->conn);
}
