# SPDX-License-Identifier: Apache-2.0
# Joins the indented JSON arrays that kubectl prints, one for each expression of a JSONPath.

$0 == "[" || $0 == "[]" || $0 == "" { next }
$0 == "]" { separator = ","; next }
{ text = text separator "\n" $0; separator = "" }
END { print (text == "" ? "[]" : "[" text "\n]") }
