# SPDX-License-Identifier: Apache-2.0
# Suggests the network that a misspelt name stands for.

function min(a, b) { return a < b ? a : b }
# The number of wrong, missing, additional and swapped letters.
function distance(a, b,    i, j, d) {
	for (i = 0; i <= length(a); i++)
		for (j = 0; j <= length(b); j++) {
			d[i, j] = i * j == 0 ? i + j : min(min(d[i - 1, j], d[i, j - 1]) + 1, d[i - 1, j - 1] + (substr(a, i, 1) != substr(b, j, 1)))
			if (i > 1 && j > 1 && substr(a, i - 1, 2) == substr(b, j, 1) substr(b, j - 1, 1))
				d[i, j] = min(d[i, j], d[i - 2, j - 2] + 1)
		}
	return d[length(a), length(b)]
}
# The resource or class of a network that differs from the name in two letters at most, or "".
function nearest(name,    i, d, least) {
	if (!(name in near)) {
		near[name] = ""
		least = 3
		for (i = 1; i <= n_names; i++)
			if ((d = distance(tolower(name), names[i])) < least) {
				least = d
				near[name] = names[i]
			}
	}
	return near[name]
}
function cure_name(name) {
	return (knows_names ? "; the cluster has: " (known_networks == "" ? "none" : known_networks) : "") ". " \
		(nearest(name) != "" ? "Write " nearest(name) : "Correct the name") ", and create the pod again."
}
