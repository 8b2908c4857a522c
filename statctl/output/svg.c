/* SPDX-License-Identifier: Apache-2.0 */
/* Scalable Vector Graphics 1.1. Sizes are pixels; a viewer scales them. */
#include "statctl/output/svg.h"

#include <stdio.h>
#include <string.h>

#define LINE_HEIGHT 22
#define INDENT	    24 /* of each level */
#define GLYPH_WIDTH 8  /* of a monospaced font of 13 pixels, rounded up */
#define MARGIN	    12

static void put_escaped(struct buf *out, const char *text)
{
	for (; *text; text++)
		switch (*text) {
		case '<': buf_puts(out, "&lt;"); break;
		case '>': buf_puts(out, "&gt;"); break;
		case '&': buf_puts(out, "&amp;"); break;
		default: buf_printf(out, "%c", *text);
		}
}

/* The left end of a level's text; its branch is in the middle of the level above. */
static int left_of(int level)
{
	return MARGIN + level * INDENT;
}

void svg_line(struct svg *svg, int level, unsigned on, enum svg_mark mark, const char *text)
{
	const int top = MARGIN + (int)svg->n_lines++ * LINE_HEIGHT, middle = top + LINE_HEIGHT / 2;
	int x = left_of(level);

	for (int at = 1; at <= level; at++) {
		const int branch = left_of(at) - INDENT / 2, goes_on = (int)(on >> at & 1);

		if (at == level)
			buf_printf(&svg->body, "<path d=\"M%d %dV%dM%d %dh%d\"/>\n", branch, top,
				goes_on ? top + LINE_HEIGHT : middle, branch, middle, INDENT / 2 - 4);
		else if (goes_on)
			buf_printf(&svg->body, "<path d=\"M%d %dv%d\"/>\n", branch, top, LINE_HEIGHT);
	}
	if (mark != SVG_NO_MARK) {
		buf_printf(&svg->body, "<circle class=\"%s\" cx=\"%d\" cy=\"%d\" r=\"5\"/>\n",
			mark == SVG_FREE ? "free" : mark == SVG_TAKEN ? "taken" : "unoffered", x + 5, middle);
		x += GLYPH_WIDTH * 2;
	}
	buf_printf(&svg->body, "<text x=\"%d\" y=\"%d\">", x, middle + 4);
	put_escaped(&svg->body, text);
	buf_puts(&svg->body, "</text>\n");
	svg->width = MAX(svg->width, (size_t)x / GLYPH_WIDTH + strlen(text));
}

void svg_print(struct svg *svg)
{
	printf("<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%zu\" height=\"%zu\">\n"
	       "<style>\n"
	       "svg { background: #fff }\n"
	       "text { font: 13px monospace; fill: #222; white-space: pre }\n"
	       "path { stroke: #999; fill: none }\n"
	       ".free { fill: #2a9d5c }\n"
	       ".taken { fill: #2b6cb0 }\n"
	       ".unoffered { fill: #999 }\n"
	       "</style>\n%s</svg>\n",
		svg->width * GLYPH_WIDTH + 2 * MARGIN, svg->n_lines * LINE_HEIGHT + 2 * MARGIN,
		svg->body.len ? svg->body.data : "");
	buf_fini(&svg->body);
}
