/* SPDX-License-Identifier: Apache-2.0 */
/* What jansson 2.14 added.  With 2.13, configure includes this everywhere. */
#define json_object_getn(o, key, len) json_object_get(o, strndupa(key, len))
#define json_object_setn_new(o, key, len, value)                               \
    json_object_set_new(o, strndupa(key, len), value)
