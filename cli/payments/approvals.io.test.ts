/** The commands of docs/integration/approvals.md, with people's own certificates at a real gateway. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { catchUp, harness, principal } from "../../gateway/testing/harness.ts";
import { uetrAt, writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { startTlsGateway } from "../../gateway/testing/tls-gateway.ts";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { createHome } from "../testing/run-cli-process.ts";

const bic = "QSWADEFFXXX";
const root = await makeAuthority();
const principals = [principal("staff-4711", ["read", "enter", "approve"]), principal("staff-4712", ["approve"])];
const it = harness({
  startsGateway: false,
  access: { [bic]: { authorities: [{ name: "staff-ca", certificate: root.cert }], principals } },
  controls: { [bic]: { approveEntries: true } },
});

test("one person enters, and another lists and approves a payment and a file", async () => {
  const served = await startTlsGateway(it.folder, it.swarm, root);
  onTestFinished(served.close);
  await catchUp(served.gateway, it.swarm);
  using home = createHome();
  function save(name: string, content: string): string {
    writeFileSync(join(it.folder, name), content);
    return join(it.folder, name);
  }
  async function commandsOf(name: string) {
    const { cert, key } = await issueCertificate(root, `O=${bic}, CN=${name}`);
    const files = ["--cert", save(`${name}.crt`, cert), "--key", save(`${name}.key`, key)];
    return (...args: string[]) =>
      home.run([...args, "--gateway", served.url, ...files, "--ca", join(it.folder, "ca.pem")]);
  }
  const [anna, ben] = [await commandsOf("staff-4711"), await commandsOf("staff-4712")];
  const after = "<RmtInf><Ustrd>Invoice 7\n  Cdtr/Nm: Somebody Else</Ustrd></RmtInf>";
  const file = save("file.xml", writeFile({ payments: [{ uetr: uetrAt(1), after }, {}, {}] }));
  const submitted = await anna("submit", file);
  expect(submitted.out, submitted.err).toContain("waits for review");

  const { out } = await ben("bank", "approvals", "list", "--details");
  expect(out).toMatch(
    /staff-4711 +FILE-1 +\d+ +[-0-9a-f]{36} +customer-transfer +QSWDSESSXXX +100.00 EUR +an approver/,
  );
  expect(new Set(out.match(/^ +Cdtr\/Nm: .*/gm))).toEqual(new Set(["  Cdtr/Nm: Astrid & Co"]));
  const [id = "", second = ""] = out.match(/[0-9a-f]{32}/g)!;
  const approveFile = ["bank", "approvals", "approve-file", "FILE-1", "--up-to-block", /FILE-1 +(\d+)/.exec(out)![1]!];
  expect(submitted.out + submitted.err).toContain("There is nothing to resend.");
  expect(submitted.out).toContain(`id ${id}`);
  expect((await anna("bank", "payments", uetrAt(1))).out).toContain(`PDNG id ${id}`);
  const own = await anna(...approveFile);
  expect(own).toMatchObject({ code: 1, out: expect.stringContaining("another person must approve it") });

  const approved = await ben("bank", "approvals", "approve", id);
  expect(approved.out).toMatch(/^Entered by staff-4711 at .*\nApproved by staff-4712 at .* Outcome: settled\.\n$/);
  expect(await anna("bank", "approvals", "decision", id)).toEqual(approved);
  expect((await anna("bank", "approvals", "reject", second)).out).toContain("Outcome: review-rejected.");
  expect(await ben(...approveFile)).toMatchObject({
    code: 0,
    out: "1 of its payments: settled.\n",
  });
  expect(await ben("bank", "approvals", "reject-file", "FILE-1")).toMatchObject({
    code: 4,
    err: "No entry of the file FILE-1 waits.\n",
  });

  // A mistyped name must neither pass as revoked, nor keep the others from being revoked.
  const names = ["staff-4711", "staf-4712"];
  it.swarm.scripts.set("a", { submitOrder: (_, truth) => truth().finally(() => it.swarm.pass()) });
  expect(await ben("bank", "policy", "revoke", bic, ...names, "--sign", join(it.folder, bic))).toMatchObject({
    code: 4,
    out: "Revoked: staff-4711.\n",
    err: expect.stringMatching(/NOT revoked.*: staf-4712\./),
  });
  await catchUp(served.gateway, it.swarm);
  expect((await ben("bank", "policy", "show", bic)).out).toMatch(/^(?!.*staff-4711).*staff-4712/s);
});
