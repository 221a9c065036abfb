/** A program's certificate, key and authorities, from files that are renewed while it runs. */
import { createSecureContext } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import { parseTrustStore } from "../net/certificate-revocation.ts";
import { readNamedFile } from "./config.ts";
import { UsageError } from "./exit.ts";

/** Paths of PEM files. `ca` may hold revocation lists beside the authorities. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** Contents of those files. */
export type TlsPems = Readonly<Record<keyof TlsFiles, string>>;

/** Options for `node:tls`. They leave revocations to the caller: see `parseTrustStore`. */
export const tlsOptionsOf = ({ cert, key, ca }: TlsPems) => ({ cert, key, ca: parseTrustStore(ca).ca });

/**
 * Returns `known` itself if the files still hold it. Throws a `UsageError` if a file is unreadable or half-written, or
 * if the key is not the certificate's.
 */
export function readTls(files: TlsFiles, known?: TlsPems): TlsPems {
  const read = (field: keyof TlsFiles) => readNamedFile(files[field], `TLS ${field}`).toString("utf8");
  const pems = { cert: read("cert"), key: read("key"), ca: read("ca") };
  if (known && isDeepStrictEqual(pems, known)) return known;
  try {
    createSecureContext(tlsOptionsOf(pems));
  } catch (error) {
    throw new UsageError(`${files.cert}, ${files.key} and ${files.ca} cannot be used: ${(error as Error).message}.`);
  }
  return pems;
}

export interface RenewalHandlers {
  /** May throw to refuse the renewal. */
  readonly onRenewed?: (pems: TlsPems) => void;
  /** Called once for each problem. The former contents stay in use. */
  readonly onUnusable: (error: string) => void;
}

export interface FollowedTls {
  /** The contents at the start. */
  readonly first: TlsPems;
  /** Reads the files again, and returns the newest usable contents. */
  readonly reload: () => TlsPems;
  /** Reloads at intervals, until the returned function is called. */
  readonly watch: (intervalMs?: number) => () => void;
}

/** Certificates are renewed days before they expire. */
const defaultIntervalMs = 60_000;

/** Throws like `readTls` if the files are unusable now. */
export function followTls(files: () => TlsFiles, { onRenewed, onUnusable }: RenewalHandlers): FollowedTls {
  let current = readTls(files());
  let reported = "";

  function reload(): TlsPems {
    try {
      const pems = readTls(files(), current);
      if (pems !== current) onRenewed?.(pems);
      current = pems;
      reported = "";
    } catch (error) {
      const { message } = error as Error;
      if (message !== reported) onUnusable(message);
      reported = message;
    }
    return current;
  }

  function watch(intervalMs = defaultIntervalMs): () => void {
    const timer = setInterval(reload, intervalMs);
    return () => clearInterval(timer);
  }
  return { first: current, reload, watch };
}
