# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/pools-server.py
