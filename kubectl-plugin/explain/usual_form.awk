# SPDX-License-Identifier: Apache-2.0
# Prints ADDRESS as the status of a claim has it. IPv6 is then in lower case, without leading zeros, and has "::" for its
# longest run of zeros (RFC 5952).

BEGIN {
	text = tolower(ENVIRON["ADDRESS"])
	n = split(text, groups, ":")
	if (n < 3 || text ~ /\./) {
		print text
		exit
	}
	for (i = 1; i <= n; i++)
		given += groups[i] != ""
	zeros = ":"
	for (i = given; i < 8; i++)
		zeros = zeros "0:"
	sub(/::/, zeros, text)
	n = split(text, groups, ":")
	text = ":"
	for (i = 1; i <= n; i++) {
		while (groups[i] ~ /^0./)
			groups[i] = substr(groups[i], 2)
		if (groups[i] != "")
			text = text groups[i] ":"
	}
	for (zeros = ":0:0:0:0:0:0:0:0:"; length(zeros) > 3; zeros = substr(zeros, 3))
		if (sub(zeros, "::", text))
			break
	print substr(text, text ~ /^::/ ? 1 : 2, length(text) - (text !~ /^::/) - (text !~ /::$/))
}
