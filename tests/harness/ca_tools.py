"""Verifies a node's API certificate as a client does."""
import hashlib
import re
import socket
import ssl
import subprocess

from cluster_tools import expect
from harness import need_program
from timing import DEADLINE


def ok(cli, node, *words):
    code, out, err = cli.run(node, *map(str, words))
    expect(code == 0, f"holdfast {words}: {err}")
    return out


def export(cli, node, name, *options):
    path = cli.home / f"{name}.crt"
    path.write_text(ok(cli, node, "system", "certs", "export", *options))
    return path


def certificates_in(path):
    return re.findall(r"-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\n", path.read_text())


def fingerprint(pem):
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(pem)).hexdigest()


def handshake(context, node, server_name, port=None):
    with socket.create_connection((node.address, port or node.api_port), DEADLINE) as plain, \
            context.wrap_socket(plain, server_hostname=server_name) as secure:
        return secure.getpeercert(), secure.getpeercert(binary_form=True)


def presented(node, select=None):
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return ssl.DER_cert_to_PEM_cert(handshake(context, node, select)[1])


def accepts(trusted, node, name=None, select=None, port=None):
    """With the strict checks of Python 3.13, for `name` or else the node's address. `select` is sent as the server name."""
    context = ssl.create_default_context(cafile=trusted)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    context.check_hostname = select is None
    try:
        fields = handshake(context, node, select or name or node.address, port)[0]
    except (ssl.SSLCertVerificationError, ConnectionError):
        return False
    return select is None or ("IP Address", node.address) in fields["subjectAltName"]


def site_certificate(place, name, alternatives, *options):
    """Valid for six days. Returns the paths of the certificate and the key."""
    need_program("openssl")
    cert, key = place.path / f"{name}.crt", place.path / f"{name}.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "6",
                    "-subj", f"/CN={name}", "-addext", f"subjectAltName={alternatives}", "-keyout", key, "-out", cert, *options],
                   check=True, capture_output=True, timeout=DEADLINE)
    return cert, key
