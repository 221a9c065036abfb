import { readFileSync } from "node:fs";
import { join } from "node:path";
import { secretDeadlines } from "../lib/service/certificate-deadlines.ts";
import type { Deadline } from "../lib/service/deadlines.ts";

/** Returns a key of a mounted Secret without a final line break; undefined if the Secret lacks it. */
export function readSecretKey(folder: string, key: string): string | undefined {
  try {
    return readFileSync(join(folder, key), "utf8").replace(/\r?\n$/, "");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

type Sinks = Partial<
  Record<"postgres" | "kafka" | "fabric", { readonly secretFolder?: string | undefined } | undefined>
>;

/** Returns the deadlines of the certificates in the Secret of an export's sink. */
export function sinkDeadlines({ name, postgres, kafka, fabric }: Sinks & { readonly name: string }): Deadline[] {
  const folder = (postgres ?? kafka ?? fabric)?.secretFolder;
  const keys = ["tls.crt", "user.crt", "identity.crt", "ca.crt"];
  return folder === undefined ? [] : secretDeadlines({ kind: "export-certificate", party: name }, folder, keys);
}
