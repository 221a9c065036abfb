/** An API server with the objects that an operator would have written, and a home whose kubeconfig names it. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { z } from "zod";
import type { JsonObject } from "../../devnet/api-server/json.ts";
import type { ObjectPath } from "../../testkit/api-server/backend.ts";
import { FaultyServer } from "../../testkit/api-server/faulty-server.ts";
import { createHome, type Home } from "./run-cli-process.ts";

export interface Cluster extends Pick<Home, "run" | "start"> {
  readonly server: FaultyServer;
  readonly home: Home;
  /** Creates an object, or merges fields into it, as another manager. */
  readonly put: (resource: string, name: string, fields: JsonObject, namespace?: string) => void;
  readonly get: (resource: string, name: string) => JsonObject | undefined;
  readonly [Symbol.asyncDispose]: () => Promise<void>;
}

export const swarmResource = "validatorswarm.io/v1alpha1/validatorswarms";
export const podResource = "/v1/pods";
export const mapResource = "/v1/configmaps";

export async function createCluster(): Promise<Cluster> {
  const server = await FaultyServer.start();
  const home = createHome();
  mkdirSync(join(home.path, ".kube"));
  writeFileSync(join(home.path, ".kube", "config"), server.kubeconfig());
  const at = (resource: string, name: string, namespace = "default"): ObjectPath => ({ resource, namespace, name });
  return {
    server,
    home,
    run: home.run,
    start: home.start,
    put(resource, name, fields, namespace) {
      const path = at(resource, name, namespace);
      const { status } = server.objects.create(path, fields, "another-manager");
      if (status === 409) server.objects.merge(path, fields, "another-manager");
    },
    get(resource, name) {
      const { status, body } = server.objects.get(at(resource, name));
      return status === 200 ? body : undefined;
    },
    async [Symbol.asyncDispose]() {
      home[Symbol.dispose]();
      await server.close();
    },
  };
}

/** Parses a program's output; throws unless it matches the documented schema exactly, without further fields. */
export function parseDocumentedOutput<T extends z.ZodType>(schema: T, text: string): z.infer<T> {
  const value: unknown = JSON.parse(text);
  const parsed = schema.parse(value);
  expect(value).toEqual(parsed);
  return parsed;
}

/** Like `parseDocumentedOutput`, for one JSON value per line. */
export function parseDocumentedLines<T extends z.ZodType>(schema: T, text: string): z.infer<T>[] {
  const lines = text.trimEnd().split("\n");
  return lines.map((line) => parseDocumentedOutput(schema, line));
}

/** For `toMatchObject`: a result with this exit code, whose standard error contains the text or pattern. */
export function failure(code: number, message: string | RegExp): object {
  return { code, err: typeof message === "string" ? expect.stringContaining(message) : expect.stringMatching(message) };
}
