/** The ID token of a user with `auth-provider: oidc`. */
import { execFile } from "node:child_process";
import { delimiter } from "node:path";
import { promisify } from "node:util";
import { tryParseJson } from "../../../lib/json.ts";
import { isRecord, numberAt, textAt } from "../object-types-and-accessors.ts";
import type { Issued } from "./credential-types.ts";
import { readKubeconfigs } from "./files.ts";
import type { Selection } from "./selection.ts";

/** kubectl renews a token this long before it expires. */
const marginMs = 10_000;

/**
 * Leaves renewal to kubectl: a refresh token may work only once, so its successor has to be written to the kubeconfig
 * under kubectl's lock. Rejects if the token stays expired.
 */
export async function readIdToken(selection: Selection, signal: AbortSignal): Promise<Issued> {
  const stored = readStoredToken(selection);
  if (Date.now() < stored.expiresAt) return stored;
  const names = Object.entries(selection.names).map(([flag, name]) => `--${flag}=${name}`);
  const env = { ...process.env, KUBECONFIG: selection.files.join(delimiter) };
  const failure = await promisify(execFile)("kubectl", ["get", "--raw=/version", ...names], { env, signal }).then(
    () => "",
    ({ stderr, code }) => String(stderr || code).trim(),
  );
  const renewed = readStoredToken(selection);
  if (Date.now() < renewed.expiresAt + marginMs) return renewed;
  throw new Error(`the ID token of ${selection.names.user} has expired, and kubectl did not renew it: ${failure}`);
}

function readStoredToken({ files, names }: Selection): Issued {
  const provider = readKubeconfigs(files).users.get(names.user)?.fields["auth-provider"];
  const token = isRecord(provider) ? textAt(provider["config"], "id-token") : "";
  const claims = tryParseJson(Buffer.from(token.split(".")[1] ?? "", "base64url").toString());
  return { authorization: `Bearer ${token}`, expiresAt: 1_000 * (numberAt(claims, "exp") ?? 0) - marginMs };
}
