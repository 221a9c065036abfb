/** What a request presents to the API server. */
export interface Credentials {
  /** Value of the Authorization header. */
  readonly authorization?: string | undefined;
  /** Client certificate and its key, PEM. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** Credentials from a program. */
export interface Issued extends Credentials {
  /** ms since the Unix epoch; infinite if they do not say. */
  readonly expiresAt: number;
}
