/** Certificates over a real API server and real TLS, all in one process. */

import { X509Certificate } from "node:crypto";
import { connect, createServer } from "node:tls";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type ApiServer, createApiServer } from "../../devnet/api-server/api-server.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { readQuickstart } from "../api/testing/quickstart.ts";
import type { ApiResponse } from "../kube/api-client.ts";
import { type Clock, systemClock } from "../kube/clock.ts";
import { secrets, validatorSwarms } from "../kube/kinds.ts";
import {
  idOf,
  type JsonRecord,
  type Kind,
  pathOf,
  readObject,
  type StoredObject,
  textAt,
} from "../kube/object-types-and-accessors.ts";
import { createWriter } from "../kube/writer.ts";
import { operatorSubject, tlsSecretOf, tlsSubjectOf } from "../objects/names.ts";
import { createAuthority } from "./authority.ts";
import { createCertificates } from "./swarm-certificates.ts";

const day = 86_400_000;
const namespace = "default";
const authoritySecret = { namespace, name: "authority" };
const { signal } = new AbortController();

let folder: string;
let server: ApiServer;
let now: number;
let swarm: StoredObject;
beforeEach(async () => {
  folder = temporaryFolder();
  const opened = await createApiServer({ directory: folder, clock: systemClock });
  if (opened.kind === "failed") throw new Error(opened.message);
  server = opened.server;
  now = Date.now();
  // The garbage collector would remove the swarm's Secrets if the swarm did not exist.
  const made = await create(validatorSwarms, manifest);
  const stored = made.kind === "ok" ? readObject(validatorSwarms, made.body) : undefined;
  if (!stored) throw new Error("the swarm was not made");
  swarm = stored;
});
afterEach(async () => {
  await server.close();
});

const { spec, ...rest } = readQuickstart();
const manifest: JsonRecord = { ...rest, spec };

const clock: Clock = { ...systemClock, wall: () => now };
const operator = () => createCertificates({ api: server.client("operator"), clock, signal, secret: authoritySecret });
const writer = () => createWriter({ api: server.client("operator"), fieldManager: "operator", signal });
const deadlineMs = 5_000;

function create(kind: Kind, value: JsonRecord): Promise<ApiResponse> {
  const body = { type: "application/json", value } as const;
  return server.client("person").request({ method: "POST", path: pathOf(kind, namespace), body, signal, deadlineMs });
}

async function secret(name: string, where = namespace): Promise<Readonly<Record<string, string>>> {
  const answer = await server
    .client("test")
    .request({ method: "GET", path: pathOf(secrets, where, name), signal, deadlineMs });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
  const data = answer.body["data"] as JsonRecord;
  return Object.fromEntries(Object.keys(data).map((key) => [key, Buffer.from(textAt(data, key), "base64").toString()]));
}

/**
 * Connects a client with these credentials to a server with this Secret; returns the server's greeting, or why the
 * connection failed.
 */
async function tryHandshake(
  pod: Readonly<Record<string, string>>,
  client: object,
  servername = "quickstart-gateway.default.svc",
): Promise<string> {
  const options = { ca: pod["ca.crt"], cert: pod["tls.crt"], key: pod["tls.key"], requestCert: true };
  const listening = createServer({ ...options, rejectUnauthorized: true }, (socket) => {
    const subject = socket.getPeerX509Certificate()?.subject;
    socket.end(`hello ${subject}`);
  });
  listening.on("tlsClientError", () => {});
  const port = await listenLocally(listening);
  try {
    return await new Promise<string>((resolve) => {
      const socket = connect({ port, host: "127.0.0.1", servername, ...client });
      socket.on("data", (data) => resolve(String(data)));
      socket.on("error", ({ message }) => resolve(message));
    });
  } finally {
    listening.close();
  }
}

test("a certificate authenticates one component's pods to the operator, and has no other's names", async () => {
  const certificates = operator();
  expect(certificates.credentials(idOf(swarm))).toEqual({});
  expect(await certificates.ensure(swarm, spec, writer())).toEqual({ kind: "ensured" });
  const pod = await secret("quickstart-gateway-tls");
  const own = certificates.credentials(idOf(swarm));
  const seat = "quickstart-eu-west-0-g1.quickstart-peers.default.svc";
  const validator = await secret("quickstart-validator-tls");
  expect(await tryHandshake(validator, own, seat)).toBe(`hello ${operatorSubject}`);
  expect(await tryHandshake(validator, own)).toContain("does not match");
  for (const other of [seat, "main.quickstart-archive.default.svc"])
    expect(await tryHandshake(pod, own, other)).toContain("does not match");
  expect(await tryHandshake(pod, own)).toBe(`hello ${operatorSubject}`);
  expect(await tryHandshake(pod, own, "quickstart-gateway.other.svc")).toContain("does not match");
  // A pod's certificate must be neither an operator's nor an authority's.
  const certificate = new X509Certificate(pod["tls.crt"] ?? "");
  // `validator/rpc/access/authorization.ts` reads subjects in this order, and recognises gateways by this one.
  expect(certificate.subject.split("\n").reverse().join(",")).toBe(
    tlsSubjectOf(swarm.metadata.name, namespace, "gateway"),
  );
  expect(certificate.ca).toBe(false);
});

test("every swarm has a certificate for reading checkpoints, whose name validators compare with", async () => {
  const certificates = operator();
  expect(await certificates.ensure(swarm, spec, writer())).toEqual({ kind: "ensured" });
  const { "tls.crt": text = "" } = await secret(tlsSecretOf(swarm.metadata.name, "checkpoint"));
  // `validator/rpc/access/authorization.ts` reads subjects in this order, the most specific part first.
  const subject = new X509Certificate(text).subject.split("\n").reverse().join(",");
  expect(subject).toBe(tlsSubjectOf(swarm.metadata.name, namespace, "checkpoint"));
  // It has no DNS names, which must not make the next check reissue it.
  now += 11 * 60_000;
  expect(await certificates.ensure(swarm, spec, writer())).toEqual({ kind: "ensured" });
  expect((await secret(tlsSecretOf(swarm.metadata.name, "checkpoint")))["tls.crt"]).toBe(text);
});

test("after two thirds of its life it is renewed, by the same authority, also by another operator", async () => {
  // The test begins in the past, so that TLS, which uses the machine's clock, finds all certificates valid.
  now -= 61 * day;
  await operator().ensure(swarm, spec, writer());
  const first = await secret("quickstart-gateway-tls");
  now += 50 * day;
  await operator().ensure(swarm, spec, writer());
  expect(await secret("quickstart-gateway-tls")).toEqual(first);
  now += 11 * day;
  const next = operator();
  await next.ensure(swarm, spec, writer());
  const second = await secret("quickstart-gateway-tls");
  expect(second["tls.crt"]).not.toBe(first["tls.crt"]);
  // Pods that have not reloaded their Secret and an operator with the former authority certificate still trust each
  // other.
  const mixed = { ...first, "ca.crt": second["ca.crt"] ?? "" };
  expect(await tryHandshake(mixed, next.credentials(idOf(swarm)))).toContain("hello");
  expect(await tryHandshake(second, { ...next.credentials(idOf(swarm)), ca: first["ca.crt"] })).toContain("hello");
});

test("a user-provided Secret is left alone; a deleted one is recreated", async () => {
  const data = { "tls.crt": "eA==", "tls.key": "eA==" };
  const metadata = { name: "quickstart-gateway-tls" };
  await create(secrets, { apiVersion: "v1", kind: "Secret", metadata, data, type: "kubernetes.io/tls" });
  const certificates = operator();
  await certificates.ensure(swarm, spec, writer());
  expect((await secret("quickstart-gateway-tls"))["tls.crt"]).toBe("x");
  const path = pathOf(secrets, namespace, "quickstart-gateway-tls");
  await server.client("person").request({ method: "DELETE", path, signal, deadlineMs });
  now += 11 * 60_000;
  await certificates.ensure(swarm, spec, writer());
  expect((await secret("quickstart-gateway-tls"))["tls.crt"]).toContain("CERTIFICATE");
});

test("the operator's Secret is renewed even after a backup tool has rewritten it", async () => {
  await operator().ensure(swarm, spec, writer());
  const path = pathOf(secrets, namespace, "quickstart-gateway-tls");
  const body = { type: "application/merge-patch+json", value: { data: { "tls.crt": "eA==" } } } as const;
  await server.client("person").request({ method: "PATCH", path, body, signal, deadlineMs });
  expect(await operator().ensure(swarm, spec, writer())).toEqual({ kind: "ensured" });
  expect((await secret("quickstart-gateway-tls"))["tls.crt"]).toContain("CERTIFICATE");
});

test("of two operators that begin at once, both end with one authority", async () => {
  const operators = [operator(), operator()];
  const results = await Promise.all(operators.map((each) => each.ensure(swarm, spec, writer())));
  expect(results).toEqual([{ kind: "ensured" }, { kind: "ensured" }]);
  const pod = await secret("quickstart-gateway-tls");
  for (const each of operators) {
    expect(await tryHandshake(pod, each.credentials(idOf(swarm)))).toContain("hello");
  }
});

test("a malformed CA key is never silently replaced", async () => {
  const metadata = { name: authoritySecret.name };
  await create(secrets, { apiVersion: "v1", kind: "Secret", metadata, data: { "ca.key": "eA==" }, type: "Opaque" });
  expect(await operator().ensure(swarm, spec, writer())).toEqual({
    kind: "refused",
    message: "Secret default/authority holds no ECDSA P-256 key under `ca.key`: restore or remove it.",
  });
});

test("a certificate that a person has supplied keeps its deadline, while the operator's own move on", async () => {
  const authority = await createAuthority({ subject: "CN=ours", validMs: 100 * day, now: () => now });
  const { certificate } = await authority.issue({ subject: "CN=checkpoints", validMs: 365 * day });
  const name = tlsSecretOf("quickstart", "checkpoint");
  const stringData = { "tls.crt": certificate, "ca.crt": authority.certificate };
  await create(secrets, { apiVersion: "v1", kind: "Secret", metadata: { name }, stringData });
  const certificates = operator();
  for (const days of [0, 80]) {
    now += days * day;
    await certificates.ensure(swarm, spec, writer());
  }
  const soon = certificates.deadlines(idOf(swarm)).filter(({ until }) => until < now + 21 * day);
  expect(soon).toMatchObject([{ kind: "swarm-certificate", name }]);
});
