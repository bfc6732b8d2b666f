# SPDX-License-Identifier: Apache-2.0
"""S3: a register is an object, and a set is the listing of a prefix. Compare-and-set is a PUT
with If-Match, and a slot is taken by a PUT with If-None-Match. botocore signs the requests."""

import os
from urllib.parse import quote, urlencode
from xml.etree import ElementTree

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from attempt import Failed, Indeterminate, Message
from versions import Conflict, Versions
from web import Headers, Response, WebClient

# Errors of S3's API reference that reject a request before it is executed, and MinIO's of a server
# that is starting. SlowDown and InternalError can follow a partial write. So can AccessDenied,
# which MinIO also makes of a drive's error (putObject in erasure-object.go, toObjectErr).
DEFINITE = {"InvalidAccessKeyId", "InvalidBucketName", "NoSuchBucket", "NotImplemented",
            "RequestTimeTooSkewed", "SignatureDoesNotMatch", "XMinioServerNotInitialized"}
# By header: the errors that say that its condition was false.
UNMET = {"If-Match": {"PreconditionFailed", "NoSuchKey"}, "If-None-Match": {"PreconditionFailed"}}
ETAG_FORMS = ('"{}"', "{}")  # some versions of Ceph match only an ETag without its quotes


def texts(body: bytes, name: str) -> list[str]:
    try:
        return [element.text or "" for element in ElementTree.fromstring(body).iter()
                if element.tag.rsplit("}", 1)[-1] == name]
    except ElementTree.ParseError:
        return []


class Protocol(WebClient):
    CLOSES_AFTER = (412,)  # as MinIO does

    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        keys = Credentials(str(options["access_key"]), str(options["secret_key"]))
        self.signer = S3SigV4Auth(keys, "s3", options["region"]) if keys.access_key else None
        self.probe_path = f"/probes/{os.urandom(8).hex()}"
        self.probe_etag: str | None = None
        self.etag_form = ""
        self.conditions_work = False
        self.versions = Versions()

    def signed(self, method: str, path: str, body: bytes | None, headers: Headers) -> Response:
        path = f"/{quote(str(self.options['bucket']), safe='')}{path}"
        self.sent.append(" ".join([method, path, *(f"{k}: {v}" for k, v in headers.items())]))
        if self.signer:
            request = AWSRequest(method, f"http://{self.authority()}{path}", headers, body)
            self.signer.add_auth(request)
            headers = dict(request.headers)
        return self.send(method, path, body, headers)

    def call(self, method: str, path: str, body: bytes | None = None, **headers: str) -> Response:
        """The status creates the bucket before the load; without one, the first read does."""
        may_create = self.objects.may_create("bucket")
        try:
            response = self.signed(method, path, body, headers)
            if (may_create and response.status == 404
                    and texts(response.body, "Code") == ["NoSuchBucket"]):
                try:
                    self.signed("PUT", "", None, {})
                except Indeterminate as error:
                    raise Failed(str(error)) from error
                response = self.signed(method, path, body, headers)
            code = "" if response.status in (200, 204) else next(
                iter(texts(response.body, "Code")), f"http_{response.status}")
            if self.capability and code in ("", "NoSuchKey"):
                self.objects.add("bucket")
            if not code:
                return response
            if code in DEFINITE or any(code in UNMET[header] for header in headers):
                raise Failed(code, again=code != "NotImplemented")
            raise Indeterminate(code)
        except Indeterminate as error:
            if method == "GET":
                raise Failed(str(error)) from error
            raise

    def listing(self, prefix: str) -> list[str]:
        names: list[str] = []
        query = {"list-type": "2", "prefix": prefix}
        while True:
            body = self.call("GET", "?" + urlencode(query, quote_via=quote)).body
            names += [key[len(prefix):] for key in texts(body, "Key")]
            if texts(body, "IsTruncated") == ["false"]:
                return names
            if not texts(body, "NextContinuationToken"):
                raise Failed("malformed_reply")
            query["continuation-token"] = texts(body, "NextContinuationToken")[0]

    def if_match(self, etag: str, form: str = "") -> Headers:
        return {"If-Match": (form or self.etag_form).format(etag.strip('"'))}

    def accepts_probe(self, condition: Headers) -> bool:
        try:
            self.call("PUT", self.probe_path, b"x", **condition)
        except Failed as error:
            if str(error) == "NotImplemented":
                raise Failed("unsupported: no conditional PUT; set 'cas: false'", False) from error
            if str(error) == "PreconditionFailed":
                return False
            self.probe_etag = None
            raise
        return True

    def probe_conditions(self) -> None:
        """Tries a true and a false condition on this client's own object. After a timeout, the
        next attempt continues. Only success is remembered: a fault may have caused a failure."""
        if self.probe_etag is None:
            self.probe_etag = self.call("PUT", self.probe_path, b"x").headers.get("ETag", "")
        etag, swaps = self.probe_etag, self.capability == "register"
        if swaps and not self.etag_form:
            self.etag_form = next(
                (form for form in ETAG_FORMS if self.accepts_probe(self.if_match(etag, form))), "")
        if swaps and not self.etag_form:
            flaw = "no ETag matches"
        elif self.accepts_probe(self.if_match("0" * 32) if swaps else {"If-None-Match": "*"}):
            flaw = "PUT ignores conditions"
        else:
            return
        self.probe_etag, self.etag_form = None, ""
        raise Failed(f"unsupported: {flaw}; set 'cas: false'", again=False)

    def require_conditions(self) -> None:
        if self.conditions_work:
            return
        try:
            self.probe_conditions()
        except Indeterminate as error:
            raise Failed(str(error)) from error
        self.conditions_work = True
        self.sent.clear()

    def register(self, function: str, args: Message) -> Message:
        path = f"/register/{args['key']}"
        if function == "delete":
            self.call("DELETE", path)
            return {}
        if function == "write":
            self.call("PUT", path, str(args["value"]).encode())
            return {}

        def read() -> tuple[str | None, str]:
            try:
                found = self.call("GET", path)
            except Failed as error:
                if str(error) != "NoSuchKey":
                    raise
                return None, ""
            value, etag = found.body.decode(errors="replace"), found.headers.get("ETag", "")
            if function == "cas" and not etag:  # a server may take an empty If-Match for none
                raise Failed("no_etag")
            self.versions.remember(args["key"], value, etag)
            return value, etag

        def write(etag: str) -> None:
            try:
                self.call("PUT", path, str(args["value"]).encode(), **self.if_match(etag))
            except Failed as error:
                if str(error) in UNMET["If-Match"]:
                    raise Conflict(str(error)) from error
                raise

        if function == "read":
            return {"value": read()[0]}
        self.require_conditions()
        return self.versions.compare_and_set(args, read, write)

    def set(self, function: str, args: Message) -> Message:
        if function == "read":
            return {"value": self.listing(f"set/{args['key']}/")}
        self.call("PUT", f"/set/{args['key']}/{args['value']}", b"x")
        return {}

    def slots(self, function: str, args: Message) -> Message:
        if function == "free":
            self.call("DELETE", f"/slots/{args['value']}")
            return {}
        self.require_conditions()
        taken = {*self.listing("slots/")}
        # The pool has no end: indeterminate allocations would use one up in a long run.
        slot = next(slot for slot in range(len(taken) + 1) if str(slot) not in taken)
        self.call("PUT", f"/slots/{slot}", b"x", **{"If-None-Match": "*"})
        return {"value": slot}

    def attempt(self, function: str, args: Message) -> Message:
        if function == "status":
            self.listing("status/")
            return {}
        return dict(getattr(self, self.capability)(function, args))
