/** A bank's `openssl ca` revokes a certificate, and real gateways learn of it by themselves. */
import { expect, test } from "vitest";
import { createOpensslAuthority, hasOpenssl, serveList } from "../../gateway/testing/openssl-authority.ts";
import { openBank } from "../../testkit/bank/bank.ts";
import { signChange } from "../../testkit/swarm/governance.ts";
import { frankfurt, stockholm } from "../../testkit/swarm/manifests.ts";
import { startSwarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";

test.skipIf(!hasOpenssl)("a revocation needs no order, and outlasts the list's server and a restart", async () => {
  const authority = createOpensslAuthority();
  const [stolen, successor] = [authority.issue("treasury"), authority.issue("treasury")];
  const server = await serveList(authority.list());
  await using swarm = await startSwarm(
    "quickstart",
    { gateway: { replicas: 2 } },
    {
      configure: ({ program }, config) =>
        program === "gateway" ? { ...config, revocationListRefreshMs: 500 } : config,
    },
  );
  const ordinals = [0, 1];
  const gateways = () => ordinals.map((at) => swarm.gateway(at).url);
  const as = (issued: typeof stolen) =>
    openBank({ bic: frankfurt, tls: { ca: swarm.tls.ca, ...issued }, gateways, bankOf: swarm.bank });
  using thief = as(stolen);
  using owner = as(successor);
  const statuses = (bank: typeof owner) =>
    Promise.all(ordinals.map(async (at) => (await bank.at(at).request("/accounts")).status));
  const current = () => Promise.all(ordinals.map((at) => swarm.gateway(at).metric("gateway_revocation_list_current")));

  const { code, stdout, stderr } = await signChange(swarm, "order", (await swarm.seeds()).get(frankfurt)!, {
    kind: "grant-access",
    bic: frankfurt,
    authorities: [{ name: "systems", certificate: authority.cert, revocationLists: [server.url] }],
    principals: [{ name: "treasury", roles: ["read", "pay"], subjects: ["CN=treasury"], authorities: ["systems"] }],
  });
  expect(code, stdout + stderr).toBe(0);
  await eventually(async () => expect(await statuses(thief)).toEqual([200, 200]));

  authority.revoke(stolen);
  const list = authority.toDer(authority.list());
  server.answer = list;
  await eventually(async () => expect(await statuses(thief)).toEqual([403, 403]));

  server.answer = (response) => response.destroy();
  await eventually(async () => expect(await current()).toEqual([0, 0]));
  await owner.pay(stockholm, { count: 5 }).expectSettledOnce();

  await swarm.gateway(0).restart();
  expect([await statuses(thief), await statuses(owner)]).toEqual([
    [503, 403],
    [503, 200],
  ]);
  await swarm.bank(stockholm).at(0).pay(frankfurt, { count: 5 }).accepted();
  await owner.pay(stockholm, { count: 5 }).expectSettledOnce();

  server.answer = list;
  await eventually(async () => expect(await current()).toEqual([1, 1]));
  expect([await statuses(thief), await statuses(owner)]).toEqual([
    [403, 403],
    [200, 200],
  ]);
});
