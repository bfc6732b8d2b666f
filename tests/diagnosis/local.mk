# SPDX-License-Identifier: Apache-2.0
TESTS += %D%/saved.py %D%/witnesses.py
EXTRA_DIST += %D%/bundles %D%/expected.txt %D%/planted.py %D%/saved.py %D%/witnesses.py
