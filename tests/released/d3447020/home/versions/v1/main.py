# SPDX-License-Identifier: Apache-2.0
"""Release 1."""
import runpy

runpy.run_path("/data/opt/server.py")
