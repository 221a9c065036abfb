import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { startBankNetwork } from "../../testkit/servers/bank-network.ts";
import { outgoing as schema } from "../api/spec/outgoing.ts";
import type { ApiClient } from "../kube/api-client.ts";
import { createRouteReader } from "./outgoing-route.ts";
import { prometheusSource } from "./samples/prometheus.ts";

test("the operator asks Prometheus through the swarm's proxy, trusting the swarm's authorities", async () => {
  await using network = await startBankNetwork({ directory: "", roles: {}, jwks: () => ({ keys: [] }) });
  const answer = JSON.stringify({ status: "success", data: { resultType: "vector", result: [] } });
  const server = createServer((_, response) => response.end(answer));
  onTestFinished(() => server.close().closeAllConnections());
  const url = await network.publish("prometheus.bank.example", await listenLocally(server));
  const request = async ({ path }: { readonly path: string }) => {
    const texts: Readonly<Record<string, string>> | undefined = Object(network.secrets)[
      path.split("/secrets/")[1] ?? ""
    ];
    if (!texts) return { kind: "failed", failure: { message: "not found" } };
    return { kind: "ok", body: { data: Object.fromEntries(Object.entries(texts).map(([k, v]) => [k, btoa(v)])) } };
  };
  const routeOf = createRouteReader({ request } as unknown as ApiClient);
  async function problemWith(changes: object): Promise<string> {
    const read = (signal: AbortSignal) => routeOf("bank", schema.parse({ ...network.outgoing, ...changes }), signal);
    const target = { seat: "ann", identity: "ann-g1", podUid: "1", metrics: undefined };
    return (await prometheusSource(url, "bank", { name: "", read })([target], AbortSignal.any([]))).problem;
  }
  expect(await problemWith({})).toBe("Prometheus has no samples of ann-g1.");
  expect(await problemWith({ trustedAuthorities: [] })).toContain(
    "prometheus.bank.example is from an unknown authority",
  );
  expect(await problemWith({ trustedAuthorities: [{ configMapName: "absent" }] })).toBe(
    "Prometheus cannot be asked: ConfigMap absent of spec.outgoing.trustedAuthorities[0]: not found.",
  );
});
