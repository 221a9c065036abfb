/** Applies a checked manifest by server-side apply, so that fields set by others since then stay theirs. */
import { parse } from "yaml";
import type { ApiClient } from "../../operator/kube/api-client.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { isRecord, pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { classifyFailure } from "../../operator/kube/writer.ts";

/** Field manager of everything that user-facing tools apply. */
export const fieldManager = "swarm";

export type AppliedManifest =
  | { readonly kind: "applied" }
  /** Nothing was changed, because others have set these fields to other values. */
  | { readonly kind: "kept"; readonly fields: readonly string[] }
  /** Nothing was changed; `problems` are error messages. */
  | { readonly kind: "refused"; readonly problems: readonly string[] };

const deadlineMs = 10_000;

/** `text` is the YAML of one object of that kind. */
export async function applyManifest(
  api: ApiClient,
  namespace: string,
  name: string,
  text: string,
  signal: AbortSignal,
  kind = validatorSwarms,
): Promise<AppliedManifest> {
  const document: unknown = parse(text);
  const answer = await api.request({
    method: "PATCH",
    path: pathOf(kind, namespace, name),
    query: { fieldManager, fieldValidation: "Strict" },
    body: { type: "application/apply-patch+yaml", value: isRecord(document) ? document : {} },
    signal,
    deadlineMs,
  });
  if (answer.kind === "ok") return { kind: "applied" };
  const refused = classifyFailure(answer.failure);
  if (refused.kind === "conflict" && refused.conflict.kind === "fields")
    return { kind: "kept", fields: refused.conflict.fields.map(({ field }) => field) };
  const causes = refused.kind === "invalid" ? refused.causes.filter(({ message }) => message !== "") : [];
  const messages = causes.map(({ field, message }) => (field === "" ? message : `${field}: ${message}`));
  return { kind: "refused", problems: messages.length > 0 ? messages : [refused.message] };
}
