"""A resumable upload whose server is killed at 70 %: ours goes on at another member, tusd is started again at once."""
import time
import urllib.parse

from file_client import BLOCK, Content, Member, Transfer, since, sized
from file_peers import Tusd, sync_disk
from file_rig import members, rest, usual_size
from systems import TRANSPORT, wait_for


class Upload:
    """One upload in either protocol: they differ in the names of their headers."""

    def __init__(self, server, path, size, first, later, last):
        """The headers of the request that begins it, of all later ones, and of one that brings the end."""
        self.content, self.later, self.last = Content(size), later, last
        with Transfer(server) as transfer:
            transfer.begin("POST", path, 0, first)
            self.place = urllib.parse.urlsplit(transfer.answer()["Location"]).path

    def offset(self, server):
        with Transfer(server) as transfer:
            transfer.begin("HEAD", self.place, 0, self.later)
            return int(transfer.answer()["Upload-Offset"])

    def begin(self, transfer, begin, end):
        headers = {**self.later, "Upload-Offset": begin, **(self.last if end == self.content.size else {})}
        transfer.begin("PATCH", self.place, end - begin, headers)

    def send(self, server, begin, end):
        with Transfer(server) as transfer:
            self.begin(transfer, begin, end)
            transfer.write(self.content.pieces(begin, end))
            return transfer.answer()


def interrupted(upload, first, kill, second):
    """Milliseconds from the kill until the server has more than was sent before it, MiB sent twice, the last answer."""
    size = upload.content.size
    sent = size * 7 // 10
    with Transfer(first) as transfer:
        upload.begin(transfer, 0, size)
        transfer.write(upload.content.pieces(0, sent))
        killed = time.monotonic()
        kill()

    def goes_on():
        try:
            offset = upload.offset(second)
            upload.send(second, offset, sent + BLOCK)
            return {"twice": (sent - offset) / BLOCK}
        except (AssertionError, *TRANSPORT):
            return None
    twice = wait_for(goes_on, 60, "the upload to go on", step=0.005)["twice"]
    return since(killed), twice, upload.send(second, sent + BLOCK, size)


def at_another_member(ours, name, size, of_active):
    active = ours.leader()
    taker = next(node for node in ours.nodes if (node is active) == of_active)
    other = next(node for node in ours.nodes if node is not taker)
    upload = Upload(Member(taker), Member.folder + name, size, {"Upload-Complete": "?0", "Upload-Length": size},
                    {"Content-Type": "application/partial-upload", "Upload-Complete": "?0"}, {"Upload-Complete": "?1"})
    taken, twice, answer = interrupted(upload, Member(taker), taker.kill, Member(other))
    assert answer["ETag"] == f'"SHA256:{upload.content.digest()}"', "the file is not what was sent"
    taker.start()
    rest(ours, name)
    return taken, twice


def at_tusd(root, size):
    with Tusd(root) as tusd:
        def kill_and_start():
            tusd.kill()
            tusd.start()
        version = {"Tus-Resumable": "1.0.0"}
        upload = Upload(tusd, "/files/", size, {**version, "Upload-Length": size},
                        {**version, "Content-Type": "application/offset+octet-stream"}, {})
        taken, twice, answer = interrupted(upload, tusd, kill_and_start, tusd)
    assert int(answer["Upload-Offset"]) == size
    return taken, twice


def files_resume(bench):
    """The member that takes an upload is killed at 70 %: time until it goes on at another; beside tusd, started again."""
    size, has_peer, got, theirs = usual_size(bench), Tusd.installed(), [], []
    with members(bench, "ours") as ours:
        for number in range(bench.options.rounds):
            got.append(at_another_member(ours, f"resumed-{number}", size, of_active=number % 2 == 0))
            if has_peer:
                theirs.append(at_tusd(bench.work / "tusd", size))
                sync_disk(bench.work)
    bench.table.add(f"kill at 70 % of {sized(size)} until the upload is beyond that", "ms", [taken for taken, _ in got],
                    [taken for taken, _ in theirs], peer="tusd, started again at once",
                    note="tusd syncs nothing, and has one copy")
    bench.table.add("  sent twice", "MiB", [twice for _, twice in got], [twice for _, twice in theirs], ("worst", "<=", 64),
                    peer="tusd")
