/** The test creates the Secrets that cert-manager would issue. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { statusError } from "../../devnet/api-server/responses.ts";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { readQuickstart, storedSwarm } from "../api/testing/quickstart.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { systemClock } from "../kube/clock.ts";
import { idOf, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { createFixture, type Fixture } from "../kube/testing/fixture.ts";
import { createWriter } from "../kube/writer.ts";
import { createCertificates } from "./swarm-certificates.ts";

const namespace = "bank";
const resource = "cert-manager.io/v1/certificates";
const swarm = storedSwarm("quickstart", namespace);
const issuerRef = { name: "bank-ca", kind: "ClusterIssuer", group: "cert-manager.io" } as const;
const spec = { ...readQuickstart().spec, tls: { issuerRef } };

let fixture: Fixture;
beforeEach(async () => {
  fixture = await createFixture();
});
afterEach(() => fixture[Symbol.asyncDispose]());

function ensure(of: StoredObject = swarm, wanted: ValidatorSwarmSpec = spec) {
  const { api, stop } = fixture;
  const secret = { namespace, name: "authority" };
  const certificates = createCertificates({ api, clock: systemClock, signal: stop.signal, secret });
  const writer = createWriter({ api, fieldManager: "operator", signal: stop.signal });
  return { certificates, result: certificates.ensure(of, wanted, writer) };
}

function createOperatorSecret(ca: string, cert: string, key: string): void {
  const data = { "ca.crt": btoa(ca), "tls.crt": btoa(cert), "tls.key": btoa(key) };
  const metadata = { name: "quickstart-operator-tls" };
  const path = { resource: "/v1/secrets", namespace, name: metadata.name };
  fixture.server.objects.create(path, { apiVersion: "v1", kind: "Secret", metadata, data }, "cert-manager");
}

/** Creates the Secret with the operator's client certificate, and returns its files. */
async function issueOwn() {
  const authority = await makeAuthority("CN=bank");
  const { cert, key } = await issueCertificate(authority, "CN=validator-swarm-operator");
  createOperatorSecret(authority.cert, cert, key);
  return { ca: authority.cert, cert, key };
}

/** Takes cert-manager's definitions away, with all Certificates. */
function removeCertManager() {
  const { objects } = fixture.server;
  for (const { metadata } of objects.list(resource, namespace))
    objects.remove({ resource, namespace, name: textAt(metadata, "name") });
  fixture.server.admission((path) =>
    path.resource === resource
      ? statusError(404, "NotFound", "the server could not find the requested resource")
      : undefined,
  );
}

test("Certificates and their Secrets get the inherited labels, and lose them again", async () => {
  const teams = () =>
    fixture.server.objects
      .list(resource, namespace)
      .flatMap(({ metadata, spec }) => [metadata, Object(spec).secretTemplate])
      .map((each) => Object(each).labels?.team);
  await ensure({ ...swarm, spec: { inheritedMetadata: { labels: { team: "payments" } } } }).result;
  expect(new Set(teams())).toEqual(new Set(["payments"]));
  await ensure().result;
  expect(new Set(teams())).toEqual(new Set([undefined]));
});

test("requests all certificates, including the operator's, from the spec's issuer", async () => {
  const own = "quickstart-operator-tls";
  expect(await ensure().result).toMatchObject({ kind: "refused", message: expect.stringContaining(own) });
  const requested = fixture.server.objects.list(resource, namespace).map((each) => Object(each["spec"]));
  const usages = ["digital signature", "server auth", "client auth"];
  const ofClient = ["digital signature", "client auth"];
  expect(requested.map((each) => [each.secretName, each.commonName, each.subject?.organizations, each.usages])).toEqual(
    [
      ["quickstart-agent-tls", "quickstart-agent", [namespace], ofClient],
      ["quickstart-archive-tls", "quickstart-archive", [namespace], usages],
      ["quickstart-checkpoint-tls", "quickstart-checkpoint", [namespace], ofClient],
      ["quickstart-export-tls", "quickstart-export", [namespace], ofClient],
      ["quickstart-gateway-tls", "quickstart-gateway", [namespace], usages],
      [own, "validator-swarm-operator", undefined, ofClient],
      ["quickstart-reader-tls", "quickstart-reader", [namespace], ofClient],
      ["quickstart-relayer-tls", "quickstart-relayer", [namespace], ofClient],
      ["quickstart-validator-tls", "quickstart-validator", [namespace], usages],
    ],
  );
  expect(requested.every((each) => JSON.stringify(each.issuerRef) === JSON.stringify(issuerRef))).toBe(true);

  const files = await issueOwn();
  const before = fixture.server.requests.length;
  const { certificates, result } = ensure();
  expect(await result).toEqual({ kind: "ensured" });
  expect(certificates.credentials(idOf(swarm))).toEqual(files);
  expect(certificates.credentials("bank/another")).toEqual({});
  // Existing Certificates are not written again, and the operator creates no authority of its own.
  // Eight of these read the Secrets, for their deadlines.
  expect(fixture.server.requests.slice(before).map(({ verb }) => verb)).toEqual(Array(26).fill("get"));
  expect(fixture.server.objects.list("/v1/secrets", namespace).map((each) => textAt(each["metadata"], "name"))).toEqual(
    [own],
  );
});

test("Certificates go with the issuer, except one that a person has made", async () => {
  await ensure().result;
  const theirs = { resource, namespace, name: "quickstart-export-tls" };
  fixture.server.objects.merge(theirs, { metadata: { labels: null } }, "kubectl-edit");
  expect(await ensure(swarm, readQuickstart().spec).result).toEqual({ kind: "ensured" });
  expect(fixture.server.objects.list(resource, namespace)).toMatchObject([{ metadata: { name: theirs.name } }]);
});

test("a malformed issued certificate is rejected", async () => {
  createOperatorSecret("x", "x", "x");
  const message = expect.stringContaining("Secret quickstart-operator-tls holds no certificate with its key");
  expect(await ensure().result).toMatchObject({ kind: "refused", message });
});

test("reports that cert-manager is missing", async () => {
  removeCertManager();
  expect(await ensure().result).toMatchObject({
    kind: "refused",
    message: expect.stringContaining("spec.tls.issuerRef needs cert-manager, and it is not installed here"),
  });
});

test("an edited Certificate is restored; issued certificates stay in use after cert-manager is removed", async () => {
  const files = await issueOwn();
  expect(await ensure().result).toEqual({ kind: "ensured" });
  const path = { resource, namespace, name: "quickstart-gateway-tls" };
  fixture.server.objects.merge(path, { spec: { dnsNames: ["elsewhere"] } }, "kubectl-edit");
  expect(await ensure().result).toEqual({ kind: "ensured" });
  expect(Object(fixture.server.objects.get(path).body["spec"]).dnsNames).toContain("quickstart-gateway");

  removeCertManager();
  const { certificates, result } = ensure();
  expect(await result).toMatchObject({ kind: "refused" });
  expect(certificates.credentials(idOf(swarm))).toEqual(files);
});
