# SPDX-License-Identifier: Apache-2.0
# Prints the section of help.txt that TOPIC names, or fails. There "= NAME" begins a section, and "+ A B" stands for the sections -A and -B.

function print_section(name,    i, k, n, words) {
	for (i = 1; i <= n_lines[name]; i++) {
		n = split(lines[name, i], words, " ")
		if (words[1] != "+")
			print lines[name, i]
		else
			for (k = 2; k <= n; k++)
				print_section("-" words[k])
	}
}
$1 == "=" {
	section = $2
	next
}
{ lines[section, ++n_lines[section]] = $0 }
END {
	if (!(ENVIRON["TOPIC"] in n_lines))
		exit 1
	print_section(ENVIRON["TOPIC"])
}
