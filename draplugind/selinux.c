/* SPDX-License-Identifier: Apache-2.0 */
#include "draplugind/selinux.h"

#include <errno.h>
#include <string.h>
#include <sys/xattr.h>

#define ATTRIBUTE "security.selinux"
#define SHARED    "system_u:object_r:container_file_t:s0"

/* Without a policy the kernel may report "unlabeled", which is no context. */
int selinux_share(int dir, struct err *err)
{
	char label[256] = "";

	if (fgetxattr(dir, ATTRIBUTE, label, sizeof(label) - 1) < 0 || !strchr(label, ':') ||
		strcmp(label, SHARED) == 0)
		return 0;
	if (fsetxattr(dir, ATTRIBUTE, SHARED, sizeof(SHARED), 0) < 0)
		return err_errno(
			err, errno, "changing the SELinux label from %s to " SHARED, label);
	return 0;
}
