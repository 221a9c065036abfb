/** The call by which a bank's own orders reach the chain without an operator. */
import { Code, type ConnectRouter } from "@connectrpc/connect";
import { isPolicyAction } from "../../../protocol/ledger/state/governance/policy-actions.ts";
import { isProposal, parseTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { isNettingAction } from "../../../protocol/netting/actions.ts";
import { SettlementService } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorServices } from "../../driver/service-interfaces.ts";
import { invalid, retryLater } from "../errors.ts";
import type { Middleware } from "../middleware.ts";

/** Any known caller may relay: the signature decides what a transaction may do. */
export function routeOrders(
  router: ConnectRouter,
  services: () => ValidatorServices,
  calls: Pick<Middleware, "unary">,
): void {
  router.rpc(
    SettlementService.method.submitOrder,
    calls.unary(async ({ transaction }) => {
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
