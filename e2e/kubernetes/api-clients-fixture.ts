import { patientNow } from "../../lib/testing/cpu-speed-clock.ts";
import type { ProcessResult } from "../../lib/testing/run-process.ts";
import { type ApiClient, type ApiRequest, type ApiResponse, createApiClient } from "../../operator/kube/api-client.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { configOfFile } from "../../operator/kube/kube-config.ts";
import type { Kind, KubeObject } from "../../operator/kube/object-types-and-accessors.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import type { ApiServerAccess } from "../../testkit/control-plane/control-plane.ts";
import { compiledKubernetes, packagedKubernetes } from "../../testkit/control-plane/kubernetes.ts";
import { install } from "../../testkit/programs/programs.ts";
import { isLong } from "../../testkit/size.ts";

export const namespace = "e2e";

export const kubernetesUnderTest = () => (isLong ? compiledKubernetes(install("hyper-newest")) : packagedKubernetes);

/** `P` is the part of the server that the scenarios need. */
export interface Suite<P extends ApiServerAccess = ApiServerAccess> {
  readonly plane: P;
  readonly api: ApiClient;
  /** Creates another client, with its own connections. */
  readonly client: (userAgent: string) => ApiClient;
  readonly send: (
    method: ApiRequest["method"],
    path: string,
    body?: unknown,
    query?: ApiRequest["query"],
  ) => Promise<ApiResponse>;
  readonly create: (kind: Kind, object: KubeObject) => Promise<ApiResponse>;
  /** Runs kubectl; throws its message when it fails. */
  readonly kubectl: (args: readonly string[], input?: string) => Promise<string>;
  readonly close: () => void;
}

export function createSuite<P extends ApiServerAccess>(plane: P): Suite<P> {
  const config = configOfFile(plane.kubeconfig);
  const clients: ApiClient[] = [];
  const client = (userAgent: string) => {
    const created = createApiClient({ config, clock: systemClock, userAgent });
    clients.push(created);
    return created;
  };
  const api = client("e2e");
  const signal = new AbortController().signal;
  const send: Suite["send"] = (method, path, value, query) =>
    api.request({
      method,
      path,
      signal,
      deadlineMs: 120_000,
      ...(query ? { query } : {}),
      ...(value === undefined
        ? {}
        : { body: { type: method === "PATCH" ? "application/merge-patch+json" : "application/json", value } }),
    });

  return {
    plane,
    api,
    client,
    send,
    create: (kind, object) => send("POST", pathOf(kind, object.metadata.namespace), object),
    async kubectl(args, input) {
      const { code, stdout, stderr }: ProcessResult = await plane.kubectl(args, input);
      if (code !== 0) throw new Error(`kubectl ${args.join(" ")}: ${stderr || stdout}`);
      return stdout;
    },
    close: () => {
      for (const one of clients) one.close();
    },
  };
}

/**
 * Resolves when the condition holds; throws after `timeoutMs` on the patient clock. Polls, because events in another process
 * cannot be awaited.
 */
export async function pollUntil(
  what: string,
  timeoutMs: number,
  condition: () => boolean | Promise<boolean>,
): Promise<number> {
  const started = performance.now();
  const until = patientNow() + timeoutMs;
  while (!(await condition())) {
    if (patientNow() > until) throw new Error(`not within ${timeoutMs} ms: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  return Math.round(performance.now() - started);
}
