# SPDX-License-Identifier: Apache-2.0
# Prints the networks as their DeviceClasses show them, for a user who may not read the ClusterConfigs.

BEGIN { add_cells("NETWORK\tLIMIT\tDEVICECLASS") }
$1 == "class" && ($2 in network_of) && $3 !~ /\.multus$/ {
	add_cells(network_of[$2] "\t" $3 "\t" $2)
	list = list (rows > 2 ? "," : "") "\n    {\"name\": " json_text(network_of[$2]) ", \"extendedResourceName\": " \
		($3 == "" ? "null" : json_text($3)) ", \"deviceClassName\": " json_text($2) "}"
}
END {
	if (rows == 1)
		exit 1
	if (ENVIRON["OUTPUT"] == "json")
		print "[" list "\n]"
	else
		print_table(1)
}
