# SPDX-License-Identifier: Apache-2.0
"""Each start adds a journal, and refuses one that a crash left empty."""
import glob
import os
import runpy
import sys

journals = glob.glob(sys.argv[1] + "/journal.*")
if not all(map(os.path.getsize, journals)):
    sys.exit("a journal has no header")
with open(f"{sys.argv[1]}/journal.{len(journals)}", "w") as journal:
    journal.write("header")
runpy.run_path("/data/opt/server.py")
