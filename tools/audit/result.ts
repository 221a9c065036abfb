/** The outcome for one list of dependencies. `skipped`: nothing could be checked, so nothing is known. */
export interface Audit {
  readonly kind: "passed" | "failed" | "skipped";
  /** The file that lists the dependencies, from the repository's root. */
  readonly subject: string;
  readonly detail: string;
}

export const formatAudit = ({ kind, subject, detail }: Audit): string =>
  `${kind}: ${subject}\n${detail.trim().replace(/^/gm, "  ")}`;
