import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { catchUp, harness, principal } from "../../../gateway/testing/harness.ts";
import { startTlsGateway } from "../../../gateway/testing/tls-gateway.ts";
import { issueCertificate, makeAuthority } from "../../../lib/testing/certificates.ts";
import { consoleRoute } from "../../../testkit/console-route.ts";
import { createHome } from "../../testing/run-cli-process.ts";

const bic = "QSWADEFFXXX";
const root = await makeAuthority();
const principals = [principal("staff-4711", ["read", "enter"])];
const it = harness({
  startsGateway: false,
  access: { [bic]: { authorities: [{ name: "staff-ca", certificate: root.cert }], principals } },
  controls: { [bic]: { approveEntries: true } },
});

test("a desk acts as the person of its certificate, for no other bank, and until that person is revoked", async () => {
  const served = await startTlsGateway(it.folder, it.swarm, root);
  onTestFinished(served.close);
  await catchUp(served.gateway, it.swarm);
  using home = createHome();
  const pems = await issueCertificate(root, `O=${bic}, CN=staff-4711`);
  for (const name of ["cert", "key"] as const) writeFileSync(join(it.folder, name), pems[name]);
  const command = ["desk", "--gateway", served.url, "--cert", "cert", "--key", "key", "--ca", "ca.pem"];

  const other = await home.run([...command, "--as", "QSWDSESSXXX"], { cwd: it.folder });
  expect(other).toMatchObject({ code: 4, out: "", err: expect.stringContaining("does not act for this institution") });

  const [url] = await once(home.start(command, { cwd: it.folder }).lines, "line");
  const session = await (await fetch(consoleRoute(url, "/session"))).json();
  expect(session).toMatchObject({ bic, name: "staff-4711", roles: ["read", "enter"], needsApproval: true });
  expect((await fetch(consoleRoute(url, "/gateway/accounts"))).status).toBe(200);

  await it.swarm.govern({ kind: "revoke-access", bic, names: ["staff-4711"] });
  await catchUp(served.gateway, it.swarm);
  expect((await fetch(consoleRoute(url, "/gateway/accounts"))).status).toBe(422);
});
