/** Payments from banks outside the cluster. */
import { openBank } from "../../testkit/bank/bank.ts";
import { frankfurt, stockholm } from "../../testkit/swarm/manifests.ts";
import { gatewayHost } from "./production-manifest-fixture.ts";
import type { ScenarioContext } from "./scenario-context.ts";

/** A low rate, because one machine runs all nodes, and twice the validators while a release is replaced. */
const load = { count: Infinity, perFile: 20, intervalMs: 3_000 };

/** Pays Stockholm until the result is disposed of or checked. `debtor`: a BIC among the bank's clients. */
export function startPayments({ bank, gateways }: Pick<ScenarioContext, "bank" | "gateways">, debtor = frankfurt) {
  const connections = new DisposableStack();
  function connect(bic: string) {
    const { certificate, key } = bank.clients.get(bic)!;
    const tls = { ca: bank.authority.certificate, cert: certificate, key, servername: gatewayHost };
    return connections.use(openBank({ bic, tls, gateways: () => gateways.map((address) => `https://${address}`) }));
  }
  const payments = connect(debtor).pay(connect(stockholm), load);
  return Object.assign(payments, { [Symbol.dispose]: () => connections.dispose() });
}
