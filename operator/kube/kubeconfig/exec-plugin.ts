/** Runs a credential plugin, such as a cloud's login program, by the protocol of `client.authentication.k8s.io`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { isatty } from "node:tty";
import { parseDocument } from "yaml";
import { arrayAt, isRecord, type JsonRecord, textAt } from "../object-types-and-accessors.ts";
import { readBounded } from "../response-reader.ts";
import type { Issued } from "./credential-types.ts";
import { isTrue, readPem } from "./files.ts";

const maxOutputBytes = 1 << 20;

/** `exec` and `cluster` are fields of a kubeconfig. Rejects with a reason that quotes none of the plugin's output. */
export async function runExecPlugin(exec: JsonRecord, cluster: JsonRecord, signal: AbortSignal): Promise<Issued> {
  const command = textAt(exec, "command");
  const apiVersion = textAt(exec, "apiVersion");
  const mode = textAt(exec, "interactiveMode");
  const interactive = mode !== "Never" && isatty(0);
  if (mode === "Always" && !interactive) throw new Error(`${command} needs a terminal as standard input`);
  const spec = { interactive, ...(isTrue(exec["provideClusterInfo"]) && { cluster: describeCluster(cluster) }) };
  const child = spawn(command, arrayAt(exec, "args").map(String), {
    env: {
      ...process.env,
      ...Object.fromEntries(arrayAt(exec, "env").map((each) => [textAt(each, "name"), textAt(each, "value")])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ kind: "ExecCredential", apiVersion, spec }),
    },
    // Its questions, and the address at which to log in, must reach the person at once.
    stdio: [interactive ? "inherit" : "ignore", "pipe", "inherit"],
    signal,
  });
  const [output, [code]] = await Promise.all([readBounded(child.stdout, maxOutputBytes), once(child, "exit")]).catch(
    (error: NodeJS.ErrnoException) => {
      const hint = error.code === "ENOENT" ? textAt(exec, "installHint") : "";
      throw new Error(`${command} cannot be run: ${error.code}. ${hint}`.trim());
    },
  );
  if (code !== 0 || output.kind !== "whole") throw new Error(`${command} failed with exit code ${code}`);
  const issued = parseCredential(output.text, apiVersion);
  if (!issued) throw new Error(`${command} printed no ExecCredential of ${apiVersion} with a token or a certificate`);
  return issued;
}

function describeCluster(cluster: JsonRecord): JsonRecord {
  const authority = readPem(cluster, "certificate-authority");
  const extension = arrayAt(cluster, "extensions")
    .filter(isRecord)
    .find(({ name }) => name === "client.authentication.k8s.io/exec");
  return {
    server: cluster["server"],
    "tls-server-name": cluster["tls-server-name"] || undefined,
    "insecure-skip-tls-verify": isTrue(cluster["insecure-skip-tls-verify"]) || undefined,
    "certificate-authority-data": authority && Buffer.from(authority).toString("base64"),
    "proxy-url": cluster["proxy-url"] || undefined,
    "disable-compression": isTrue(cluster["disable-compression"]) || undefined,
    config: extension?.["extension"] ?? null,
  };
}

/** kubectl accepts YAML as well as JSON. */
function parseCredential(text: string, apiVersion: string): Issued | undefined {
  const parsed = parseDocument(text);
  const document: unknown = parsed.errors.length === 0 ? parsed.toJS() : undefined;
  if (!isRecord(document) || (document["apiVersion"] ?? apiVersion) !== apiVersion) return undefined;
  const field = (name: string) => textAt(document["status"], name) || undefined;
  const token = field("token");
  const cert = field("clientCertificateData");
  const key = field("clientKeyData");
  if (Boolean(cert) !== Boolean(key) || (!token && !cert)) return undefined;
  const expiry = field("expirationTimestamp");
  const expiresAt = expiry === undefined ? Number.POSITIVE_INFINITY : Date.parse(expiry);
  return { authorization: token && `Bearer ${token}`, cert, key, expiresAt };
}
