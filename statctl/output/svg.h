/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * An image of a tree, for web pages and documents: the lines of a tree of text, with the same branches.
 */

#include "common/base/util.h"

enum svg_mark { SVG_NO_MARK, SVG_FREE, SVG_TAKEN, SVG_UNOFFERED };

/* Zero it before use. */
struct svg {
	struct buf body;
	size_t n_lines;
	size_t width; /* of the longest line, in characters */
};

/* Adds a line. on: bits of the levels whose branches go on below it. mark: a dot in the colour of the
 * device's state. */
void svg_line(struct svg *svg, int level, unsigned on, enum svg_mark mark, const char *text);
/* Prints the image and frees it. */
void svg_print(struct svg *svg);
