/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Where the metadata files of claims are, which containers get mounted through CDI:
 *
 *	<kubelet-dir>/plugins/<driver>/dra-device-metadata/<claim>/<request>/metadata.json
 *
 * The file is named devices.json if netclaim attaches no device of the request: Multus does, or the claim only sees
 * them. <claim> is "<namespace>_<name>", or the UID where that is too long (check_claim_dir()).
 *
 * draplugind writes the files. By a mount of metadata.json nrihookd knows the claims of a container whose devices must be
 * in its sandbox. If the pool of a device has a memlockLimit, the file is mounted a second time, with CLAIM_FILES_MEMLOCK and
 * the bytes after its name: a pod could set a variable or an annotation itself, but it cannot make that mount.
 */

#define CLAIM_FILES_STORE "dra-device-metadata"
#define CLAIM_FILES_NAME  "metadata.json"
#define CLAIM_FILES_UNATTACHED_NAME "devices.json"
#define CLAIM_FILES_MEMLOCK ".memlock-"
/* A gate is a mount without which no container starts, at the metadata file's path with this suffix and a number. Its source is
 * in this directory, which the runtime reads in the container's network namespace. */
#define CLAIM_FILES_GATE     ".gate-"
#define CLAIM_FILES_GATE_DIR "/proc/sys/net/ipv4/conf/"

/* The directory's name; the caller's. */
char *claim_files_dir(const char *namespace, const char *name, const char *uid);
