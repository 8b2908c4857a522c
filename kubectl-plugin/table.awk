# SPDX-License-Identifier: Apache-2.0
# The start of an awk program: it removes the quotes from the fields of records, aligns a table, and quotes text for JSON.

function add_cells(line,    cells, c) {
	columns = split(line, cells, "\t")
	rows++
	for (c = 1; c <= columns; c++) {
		table[rows, c] = cells[c] == "" ? "-" : cells[c]
		if (length(table[rows, c]) > width[c])
			width[c] = length(table[rows, c])
	}
}
function print_table(first_column,    r, c) {
	for (r = 1; r <= rows; r++) {
		for (c = first_column; c < columns; c++)
			printf "%-" width[c] "s  ", table[r, c]
		print table[r, columns]
	}
}
function json_text(text) {
	gsub(/[\\"]/, "\\\\&", text)
	return "\"" text "\""
}
BEGIN { FS = "\t" }
{
	sub(/^\t+/, "")
	for (i = 2; i <= NF; i++) {
		gsub(/^"|"$/, "", $i)
		gsub(/\\"/, "\"", $i)
	}
}
