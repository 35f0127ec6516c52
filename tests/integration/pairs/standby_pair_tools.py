"""Checks the lag that a distant standby reports."""

import _paths  # noqa: F401
from cluster_tools import own_id
from pair_tools import (metric, shown)


def shows_lag(active, observer):
    rows = [row for row in shown(active).get("Streams", ()) if row["LagBytes"] and row["LagMs"]]
    return rows and all(metric(active, f"holdfast_standby_lag_{what}", peer=own_id(observer))
                        for what in ("entries", "bytes", "seconds"))
