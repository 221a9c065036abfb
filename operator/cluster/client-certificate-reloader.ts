/** Reads the operator's client certificate from files that may be renewed while it runs. */
import { readFileSync, statSync } from "node:fs";
import { createSecureContext } from "node:tls";

/** Paths of PEM files: the authority of validators' certificates, the operator's certificate, and its key. */
export interface CredentialFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Contents of these files. */
export type CredentialTexts = Readonly<Record<keyof CredentialFiles, string>>;

export type OpenedCredentials =
  | { readonly kind: "open"; readonly current: () => CredentialTexts }
  /** A sentence that names the file. */
  | { readonly kind: "failed"; readonly reason: string };

/**
 * Opens the files. `current` checks them at each call and rereads them after a change. An unusable renewal, such as
 * half-written files or another key, leaves the former credentials in use and is reported to `onProblem` once.
 */
export function openCredentials(files: CredentialFiles, onProblem: (reason: string) => void): OpenedCredentials {
  const first = readCredentials(files);
  if (first.kind === "failed") return first;
  let { texts, stamp } = first;
  let refused = "";
  return {
    kind: "open",
    current() {
      const now = stampOf(files);
      if (now === stamp || now === refused) return texts;
      const renewed = readCredentials(files);
      if (renewed.kind === "failed") {
        refused = now;
        onProblem(renewed.reason);
      } else {
        refused = "";
        ({ texts, stamp } = renewed);
      }
      return texts;
    },
  };
}

type Read =
  | { readonly kind: "read"; readonly texts: CredentialTexts; readonly stamp: string }
  | { readonly kind: "failed"; readonly reason: string };

function readCredentials(files: CredentialFiles): Read {
  // The stamp is taken first, so that a write during the reads counts as a change next time.
  const stamp = stampOf(files);
  try {
    const texts = {
      ca: readFileSync(files.ca, "utf8"),
      cert: readFileSync(files.cert, "utf8"),
      key: readFileSync(files.key, "utf8"),
    };
    createSecureContext(texts);
    return { kind: "read", texts, stamp };
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return { kind: "failed", reason: `${Object.values(files).join(", ")} cannot be used: ${why}.` };
  }
}

/** A stamp that changes with every renewal, because files of a Secret are links into a directory that is replaced. */
function stampOf(files: CredentialFiles): string {
  return Object.values(files)
    .map((file) => {
      const found = statSync(file, { throwIfNoEntry: false });
      return found ? `${found.ino}:${found.mtimeMs}:${found.size}` : "none";
    })
    .join(" ");
}
