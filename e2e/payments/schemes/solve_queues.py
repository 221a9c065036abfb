"""Prints for each case how many payments from the head of each queue settle the greatest value."""
import json
import sys

from ortools.sat.python import cp_model


def solve(available, queues):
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
    return [sum(solver.value(settles) for settles in queue) for queue in chosen]


json.dump([solve(**case) for case in json.load(sys.stdin)], sys.stdout)
