"""Looks for a secret in bytes, however it may be written there."""
import base64
import binascii
import re

SIGNING = re.compile(rb'\{"Val":"([^"\\]+)"\}')


def raw_forms(secret):
    """The text, and the bytes that it may be the base64 or hex of; of a key the first half is the secret one."""
    yield secret.encode()
    padded = secret + "=" * (-len(secret) % 4)
    for decode in (lambda: base64.b64decode(padded.replace("-", "+").replace("_", "/"), validate=True),
                   lambda: bytes.fromhex(secret)):
        try:
            yield decode()[:32]
        except (binascii.Error, ValueError):
            continue


def spellings(raw):
    """Base64 depends on where in a longer text the bytes begin: three places, each without the ends that neighbours change."""
    yield from (raw, raw.hex().encode(), raw.hex().upper().encode())
    for skipped in range(3):
        whole = raw[skipped:]
        whole = whole[:len(whole) // 3 * 3]
        yield from (base64.b64encode(whole), base64.urlsafe_b64encode(whole))


def holds(content, secret):
    return any(spelling in content for raw in raw_forms(secret) for spelling in spellings(raw))
