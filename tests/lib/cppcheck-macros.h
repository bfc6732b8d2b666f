/* SPDX-License-Identifier: Apache-2.0 */
/* cppcheck reads no system headers, and cannot parse these loops without. */
#define json_array_foreach(a, i, v) for (i = 0; (v = json_array_get(a, i)); i++)
#define json_object_foreach(o, k, v)                                           \
    for (k = first_key(o); (v = json_object_get(o, k)); k = next_key(o, k))

/* It does not know this keyword of C23. */
#define nullptr ((void *)0)
