# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/gpus-server.py %D%/pools-server.py
