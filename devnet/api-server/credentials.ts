/** Credentials for clients over HTTPS: a certificate to trust, a token, and a kubeconfig with both. */
import "reflect-metadata";
import { randomBytes } from "node:crypto";
import { rename, writeFile } from "node:fs/promises";
import { PemConverter, SubjectAlternativeNameExtension, X509CertificateGenerator } from "@peculiar/x509";

export interface Credentials {
  /** PEM. */
  readonly certificate: string;
  readonly key: string;
  readonly token: string;
}

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const validMs = 3_650 * 24 * 3_600_000;

/** Creates new credentials, as every start does; they are stored only in the kubeconfig. */
export async function createCredentials(nowMs: number): Promise<Credentials> {
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.createSelfSigned(
    {
      name: "CN=validator-swarm",
      // Clocks of clients in containers may be a little behind.
      notBefore: new Date(nowMs - 3_600_000),
      notAfter: new Date(nowMs + validMs),
      keys,
      signingAlgorithm: algorithm,
      extensions: [new SubjectAlternativeNameExtension([{ type: "ip", value: "127.0.0.1" }])],
    },
    crypto,
  );
  return {
    certificate: certificate.toString("pem"),
    key: PemConverter.encode(await crypto.subtle.exportKey("pkcs8", keys.privateKey), "PRIVATE KEY"),
    token: randomBytes(32).toString("base64url"),
  };
}

/** Returns a kubeconfig with one context, in JSON, which is valid YAML. */
export function kubeconfigText(port: number, namespace: string, { certificate, token }: Credentials): string {
  const name = "validator-swarm";
  const authority = Buffer.from(certificate).toString("base64");
  const config = {
    apiVersion: "v1",
    kind: "Config",
    "current-context": name,
    clusters: [{ name, cluster: { server: `https://127.0.0.1:${port}`, "certificate-authority-data": authority } }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name, namespace } }],
  };
  return `${JSON.stringify(config, null, 2)}\n`;
}

/** Writes the file atomically, readable by its owner only. */
export async function writeKubeconfig(file: string, text: string): Promise<void> {
  const temporary = `${file}.${process.pid}`;
  await writeFile(temporary, text, { mode: 0o600 });
  await rename(temporary, file);
}
