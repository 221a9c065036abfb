/** A gateway that identifies its callers only by certificates, in front of a small swarm. */
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { get } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type Authority, issueCertificate, systemAccess } from "../../lib/testing/certificates.ts";
import type { SteppedSwarm } from "../../testkit/virtual-time/stepped-swarm.ts";
import { BANKS } from "./directory-fixture.ts";
import { serveGateway, until, writeKeyFiles } from "./harness.ts";
import { parseContract } from "./openapi-client.ts";

/** Returns the option `access` of a swarm whose banks have this authority, and each the system `CN=BIC`. */
export const accessFrom = ({ cert }: Authority) =>
  Object.fromEntries(BANKS.map((bic) => [bic, systemAccess(cert, `CN=${bic}`)]));

export type TlsGateway = Awaited<ReturnType<typeof startTlsGateway>>;

/** Resolves once the gateway is ready. Its files are in `folder`, where `ca.pem` has issued its certificate. */
export async function startTlsGateway(
  folder: string,
  { validators }: SteppedSwarm,
  root: Authority,
  renewMs?: number,
  more: object = {},
) {
  const own = await issueCertificate(root, "CN=gateway");
  const at = (name: string) => join(folder, name);
  const files = { cert: own.cert, key: own.key, "ca.pem": root.cert };
  for (const [name, content] of Object.entries(files)) await writeFile(at(name), content);
  const listen = { port: 0, grpcPort: 0, tls: { cert: at("cert"), key: at("key") } };
  const institutions = await writeKeyFiles(folder);
  const served = await serveGateway({ listen, validators, institutions, ...more }, undefined, renewMs);
  await until(() => served.gateway.notReady() === undefined);
  const url = `https://127.0.0.1:${served.port}`;
  const [document] = await once(get(`${url}/openapi.json`, { ca: root.cert, agent: false, ...own }), "response");
  return { ...served, url, contract: parseContract(await text(document)) };
}
