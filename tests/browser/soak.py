#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The page of a long pass in a browser, as a TAP test: soak.py [MINUTES]

soak.c generates the run.  Screenshots stay in browser-shots/.
"""
import contextlib
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import browser
import report
from browser import host
from report import point
from timeline import has, lacks, text, view

WORST_S = 17.3


def click(page: browser.Page, selector: str) -> None:
    x, y = page.ask(f"(r => [r.x + r.width / 2, r.y + r.height / 2])(document.querySelector("
                    f"{json.dumps(selector)}).getBoundingClientRect())")
    for kind in "mousePressed", "mouseReleased":
        page.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1)


def count(page: browser.Page, selector: str) -> int:
    return int(page.ask(f"document.querySelectorAll({json.dumps(selector)}).length"))


def check_first_screen(page: browser.Page) -> None:
    below = page.ask("['.checks', '#worst', '#classes', '#worst-outages', '#overview svg']"
                     ".filter(s => document.querySelector(s).getBoundingClientRect().bottom > 900)")
    point("the first screen has the checks, the table and the overview", below + lacks(
        text(page, ".checks"), "duplicate execution", "double allocation", "stale read"))
    point("it names the worst outage and its fault",
          lacks(text(page, "#worst"), f"{WORST_S} s", "partition of n", "(primary)")
          + lacks(text(page, "#overview .cause"), f"{WORST_S} s: partition of n"))
    point("each class has a row, the worst first",
          lacks(text(page, "#classes tbody tr:first-child"), "partition", f"{WORST_S} s")
          + lacks(text(page, "#classes tbody"), "crash", "pause", "power"))
    bars = count(page, "#overview .outage")
    point("the overview is no barcode", [f"{bars} bars"] * (not 20 < bars < 150))
    rows = page.ask("[...document.querySelectorAll('tr')].filter(e => e.checkVisibility()).length")
    point("no table lists fault after fault", [f"{rows} rows"] * (rows > 100))


def check_zoom(page: browser.Page, outages: list[tuple[float, float]]) -> None:
    def shows(name: str, outage: tuple[float, float]) -> None:
        begin, end = view(page)
        point(name, [f"{begin} to {end}"] * (not begin < outage[0] < outage[1] < end < begin + 60)
              + lacks(text(page, ".outages text"), f"{outage[1] - outage[0]:.1f} s")
              + lacks(text(page, ".moments div"), "became leader", "primary in term")
              + ["no primary in the lanes"] * (count(page, ".role.primary") == 0))

    shows("the timeline opens on the worst outage, with its logs", outages[0])
    whole = text(page, "#shown")
    click(page, "#worst-outages tr:nth-child(3) a")
    page.becomes("location.hash.startsWith('#from=')")
    shows("another of the worst has its details too", outages[2])
    point("the plots zoom with it", has(text(page, "#shown"), whole))
    click(page, "#overview .worst")
    shows("a click on a bar zooms to it", outages[0])
    report.shoot(page, "soak-zoomed")
    page.ask("document.querySelector('.lanes').focus()")
    page.press("0")
    point("the whole run has a summary instead of lanes",
          ["lanes"] * count(page, "[data-node]") + ["no count"] * (not re.search(
              r"[\d,]+ faults in .*n1\n[\d,]+ ", text(page, ".summary text"), re.S)))


def main() -> int:
    program, axe = browser.find(), report.axe_script()
    minutes = sys.argv[1] if sys.argv[1:] else "480"
    with host.work_directory() as work, contextlib.closing(browser.Page(program)) as page:
        bundle = Path(subprocess.check_output(
            [os.path.join(report.BUILD, "make-sample"), work, "soak", minutes], text=True).strip())
        size = (bundle / "report.html").stat().st_size
        point("the page fits", [f"{size} bytes"] * (size > report.PAGE_BYTES_MAX))
        report.show(page, str(bundle / "report.html"))
        report.shoot(page, "soak")
        check_first_screen(page)
        point("it is accessible", report.barriers(page, axe))
        saved = json.loads((bundle / "manifest.json").read_text())["service"]["outages"]
        check_zoom(page, [(o["from_ns"] / 1e9, o["to_ns"] / 1e9) for o in saved])
        point("the browser has no complaint", page.complaints)
    print(f"1..{report.count}")
    return 1 if report.failures else 0


if __name__ == "__main__":
    sys.exit(main())
