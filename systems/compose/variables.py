# SPDX-License-Identifier: Apache-2.0
"""The variables of a project. variables.c reads and expands them, because runs need that too."""

from typing import Any

from caller import ask
from project import CHANGED, Json

Note = tuple[str, str | None, str]  # its fate, its service, "KEY: REASON"


class Variables:
    def __init__(self, notes: list[Note]) -> None:
        self.notes = notes
        self.defined: Json = {}  # by .env; the environment overrides them
        self.secrets: list[list[Any]] = []  # each variable may be one: [NAME, VALUE, FILE]

    def ask(self, question: str, **arguments: Any) -> Any:
        answer = ask(question, defined=self.defined, **arguments)
        self.secrets += answer["secrets"]
        self.notes += [(CHANGED, None, f"${name}: it is not set, so it is empty")
                       for name in answer["unset"]]
        return answer["value"]

    def get(self, name: str) -> str | None:
        return self.ask("variable", name=name)

    def interpolate(self, value: Any) -> Any:
        """Replaces ${NAME} and its other forms in all strings of the value."""
        return self.ask("interpolate", value=value)

    def define(self, path: str) -> None:
        """Reads the project's .env."""
        self.defined = self.ask("env_file", path=path)

    def read(self, path: str, earlier: Json) -> Json:
        """Returns the variables of a service's env file, over those of its earlier ones."""
        return self.ask("env_file", path=path, value=earlier)
