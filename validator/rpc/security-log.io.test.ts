import { X509Certificate } from "node:crypto";
import { expect, onTestFinished, test, vi } from "vitest";
import { type Issued, issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { keyHashOf } from "../../protocol/bank-certificates.ts";
import { configFrom, createClients, scriptedHost, scriptedServices, startTestServer } from "./testing/servers.ts";

test("refused connections and calls, and reads of personal data, reach the log and the audit trail", async () => {
  const root = await makeAuthority();
  const note = vi.fn();
  const tls = { cert: "c", key: "k", ca: "a", gateways: ["CN=gateway"] };
  const server = await startTestServer(
    { ...scriptedHost(scriptedServices().services), note },
    {
      config: configFrom({ rpc: { host: "127.0.0.1", port: 0, tls } }).rpc,
      tls: { ...(await issueCertificate(root, "CN=validator")), ca: root.cert },
    },
  );
  onTestFinished(server.rpc.close);
  const read = (issued: Issued) =>
    createClients(server.url, { ca: root.cert, ...issued })
      .settlement.getPrivate({ messages: [new Uint8Array(32)] })
      .catch(() => {});
  await read(await issueCertificate(await makeAuthority(), "CN=forged"));
  await read(await issueCertificate(root, "CN=unknown"));
  await read(await issueCertificate(root, "CN=gateway"));

  const caller = { address: "127.0.0.1", fingerprint: expect.stringMatching(/^[0-9a-f]{64}$/) };
  const expected = [
    { ...caller, outcome: "refused", operation: "connect", subject: "CN=forged" },
    { ...caller, outcome: "refused", operation: "GetPrivate", subject: "CN=unknown", status: "permission_denied" },
    { ...caller, outcome: "answered", operation: "GetPrivate", principal: "CN=gateway" },
  ];
  expect(server.lines.filter(({ event }) => event === "security")).toMatchObject(expected);
  expect(note.mock.calls.map(([, act]) => act)).toMatchObject(expected);
});

test("a bank's person is logged by name, and gets no other bank's policy", async () => {
  const [root, anna] = [await makeAuthority(), await makeAuthority("CN=a colleague's subject")];
  const { services } = scriptedServices();
  const access = {
    principals: [{ name: "anna", roles: ["read" as const], keys: [keyHashOf(new X509Certificate(anna.cert))] }],
  };
  const plain = services.directory();
  const institutions = plain.institutions.map((bank, at) => ({
    ...bank,
    policy: bank.bic,
    ...(at === 1 && { access }),
  }));
  const server = await startTestServer(scriptedHost({ ...services, directory: () => ({ ...plain, institutions }) }), {
    config: configFrom({ rpc: { host: "127.0.0.1", port: 0, tls: { cert: "c", key: "k", ca: "a" } } }).rpc,
    tls: { ...(await issueCertificate(root, "CN=validator")), ca: root.cert },
  });
  onTestFinished(server.rpc.close);
  const { settlement } = createClients(server.url, { ca: root.cert, cert: anna.cert, key: anna.key });
  expect((await settlement.getDirectory({})).institutions.map(({ policy }) => policy)).toEqual(["", "BANK1", ""]);
  await settlement.getPrivate({ messages: [new Uint8Array(32)] }).catch(() => {});
  expect(server.lines.filter(({ event }) => event === "security")).toMatchObject([
    { bank: "BANK1", principal: "anna" },
  ]);
});
