# SPDX-License-Identifier: Apache-2.0
# Reads the table of all pods. Prints the pod that has ADDRESS, and the address of POD in the same network and family. Without a
# common network, the only address of POD in that family is taken. Prints nothing if ADDRESS is not that of another pod.

BEGIN { wanted = ENVIRON["ADDRESS"] }
NR > 1 {
	for (i = split($6, addresses, ","); i > 0; i--) {
		address = addresses[i]
		if (!sub(/\/.*/, "", address) || (address ~ /:/) != (wanted ~ /:/))
			continue
		if ($1 "/" $2 == ENVIRON["POD"]) {
			own_in[$4] = own = address
			n_own++
		} else if (address == wanted) {
			other = $1 "/" $2
			network = $4
		}
	}
}
END {
	if (other != "" && ((network in own_in) || n_own == 1))
		print other, (network in own_in) ? own_in[network] : own
}
