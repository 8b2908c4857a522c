/* SPDX-License-Identifier: Apache-2.0 */
/* A Deployment or a Pod, which `statctl convert` judges by two networks. One that cannot move has a remark. */
#include <assert.h>

#include "statctl/convert/workloads.h"
#include "tests/fuzz/fuzz.h"

static const char networks_text[] =
	"[{\"name\": \"lan\", \"definitions\": [\"lan\"], \"subnet\": \"10.0.0.0/24\"},"
	" {\"name\": \"vfs\", \"definitions\": [\"default/vfs\"], \"type\": \"sriov\", \"parent\": \"eth1\","
	" \"replacesResource\": \"example.com/vf\"}]";

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_auto_t *object = json_loadb((const char *)data, size, 0, NULL);
	json_auto_t *networks = json_loads(networks_text, 0, NULL);
	struct workloads all = {};

	workloads_read(&all, "file", 1, "Deployment", object, "default");
	workloads_read(&all, "file", 1, "Pod", object, "default");
	LIST_FOR_EACH (struct workload, w, &all) {
		workload_judge(w, networks);
		assert(w->conversion.worst == REMARK_NOTE || w->conversion.remarks.n > 0);
	}
	workloads_fini(&all);
	return 0;
}
