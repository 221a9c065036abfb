"""Prints for each case the payments of each queue that settle the greatest value without overtaking, by their arrival.

A queue lists its payments as they arrived. Its `changes` then give one a new priority, or move it within its priority.
"""
import json
import sys

from ortools.sat.python import cp_model

RANKS = {"URGT": 0, "HIGH": 1, "NORM": 2}


def in_order(payments, changes):
    line = [{**payment, "arrival": at} for at, payment in enumerate(payments)]
    for arrival, change in changes:
        payment = next(one for one in line if one["arrival"] == arrival % len(line))
        if change in RANKS:
            payment["priority"] = change
        else:
            line.remove(payment)
            line.insert(0 if change == "INCR" else len(line), payment)
    return sorted(line, key=lambda one: RANKS[one["priority"]])


def solve(available, queues):
    queues = [in_order(**queue) for queue in queues]
    model = cp_model.CpModel()
    chosen = [[model.new_bool_var("") for _ in queue] for queue in queues]
    funds, value = list(available), 0
    for debtor, queue in enumerate(queues):
        for earlier, later in zip(chosen[debtor], chosen[debtor][1:]):
            model.add_implication(later, earlier)
        for payment, settles in zip(queue, chosen[debtor]):
            funds[debtor] -= payment["amount"] * settles
            funds[payment["creditor"]] += payment["amount"] * settles
            value += payment["amount"] * settles
    for left in funds:
        model.add(left >= 0)
    model.maximize(value)
    solver = cp_model.CpSolver()
    # With presolve, 9.15 reports wrong optima for some of these models.
    solver.parameters.cp_model_presolve = False
    solver.parameters.num_workers = 1
    assert solver.solve(model) == cp_model.OPTIMAL
    return [
        [payment["arrival"] for payment, settles in zip(queue, flags) if solver.value(settles)]
        for queue, flags in zip(queues, chosen)
    ]


json.dump([solve(**case) for case in json.load(sys.stdin)], sys.stdout)
