"""Prints which of the given ISO dates are business days according to QuantLib."""
import json
import sys

import QuantLib as ql

dates = json.load(sys.stdin)
calendars = {"t2": ql.TARGET(), "fedwire": ql.UnitedStates(ql.UnitedStates.FederalReserve)}
json.dump(
    {name: [d for d in dates if c.isBusinessDay(ql.DateParser.parseISO(d))] for name, c in calendars.items()},
    sys.stdout,
)
