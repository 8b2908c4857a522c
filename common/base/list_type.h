/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include <stdlib.h>

/* Declares `struct name`, a list for LIST_ADD() whose elements own nothing, and name_fini(), which
 * frees and empties it. */
#define LIST_TYPE(name, type)                                                                  \
	struct name {                                                                          \
		type *v;                                                                       \
		size_t n;                                                                      \
	};                                                                                     \
	static inline void name##_fini(struct name *list)                                      \
	{                                                                                      \
		free(list->v);                                                                 \
		*list = (struct name){};                                                       \
	}                                                                                      \
	struct name /* takes the semicolon */
