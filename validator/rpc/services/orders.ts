/** The call by which a bank's own orders reach the chain without an operator. */
import { Code, type ConnectRouter } from "@connectrpc/connect";
import { isPolicyAction } from "../../../protocol/ledger/state/governance/policy-actions.ts";
import { isProposal, parseTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { isNettingAction } from "../../../protocol/netting/actions.ts";
import { SettlementService } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorServices } from "../../driver/service-interfaces.ts";
import { type Caller, callerKey, grantsOf, limitedRightsOf, mayOperate } from "../access/authorization.ts";
import { forbidden, invalid, retryLater } from "../errors.ts";
import type { Middleware } from "../middleware.ts";

/** The lists are client subjects. */
interface Options {
  readonly services: () => ValidatorServices;
  readonly calls: Pick<Middleware, "unary">;
  readonly gateways: readonly string[];
  readonly operators: readonly string[];
  readonly agents?: readonly string[];
}

/** The signature decides what a transaction may do. */
export function routeOrders(router: ConnectRouter, options: Options): void {
  const { services, calls, gateways, operators, agents = [] } = options;

  /** Any bank may relay an order, and whoever serves banks. Those that only read or keep copies may not. */
  function mayRelay(caller: Caller): boolean {
    if (limitedRightsOf(caller) || mayOperate(caller, [...agents, ...gateways, ...operators])) return true;
    return grantsOf(caller, services().directory()).length > 0;
  }

  router.rpc(
    SettlementService.method.submitOrder,
    calls.unary(async ({ transaction }, context) => {
      if (!mayRelay(context.values.get(callerKey))) throw forbidden("submit orders");
      const parsed = parseTransaction(transaction);
      if (parsed.kind === "refused") throw invalid("transaction", parsed.error.reason);
      const { action } = parsed.value;
      if (isProposal(parsed.value) || !(isPolicyAction(action) || isNettingAction(action)))
        throw invalid("transaction", "is neither a bank's order on its policy or on netting, nor a cycle");
      const result = await services().submitGovernance(transaction);
      if (result.kind === "refused") throw invalid("transaction", result.reason);
      if (result.kind === "overloaded")
        throw retryLater(Code.ResourceExhausted, "the pool of governance transactions is full", result.retryAfterMs);
      return { transactionHash: result.hash };
    }),
  );
}
