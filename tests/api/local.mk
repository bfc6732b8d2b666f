# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/shop/openapi.yaml %D%/shop/server.py %D%/shop/system.yaml
