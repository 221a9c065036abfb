/** The devnet's API server behind an HTTP proxy that records requests and injects the faults that a test chooses. */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { isObject, type JsonObject, objectAt, parseJson, stringAt } from "../../devnet/api-server/json.ts";
import type { ServerRequest } from "../../devnet/api-server/request-types.ts";
import type { Reply } from "../../devnet/api-server/responses.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { type ApiServerConfig, plainConfig } from "../../operator/kube/kube-config.ts";
import { readBounded } from "../../operator/kube/response-reader.ts";
import { type Backend, type ObjectPath, openBackend } from "./backend.ts";
import { type Fault, refuse, sendLines, sendReply, type Verb } from "./faults.ts";

interface LoggedRequest {
  readonly verb: Verb;
  readonly path: string;
  readonly query: URLSearchParams;
  /** User agent of the client. */
  readonly agent: string;
  readonly body: string;
  /** `Authorization` header; "" when there is none. */
  readonly authorization: string;
}

type Admission = (path: ObjectPath, body: JsonObject) => Reply | undefined;

/** Returns a function that writes the response, or undefined. `subresource` is the path after the object's name. */
type SubresourceHandler = (
  path: ObjectPath,
  subresource: string,
  query: URLSearchParams,
) => ((response: ServerResponse) => void) | undefined;

export class FaultyServer {
  readonly requests: LoggedRequest[] = [];
  readonly #http = createServer((request, response) => this.#intercept(request, response));
  readonly #partitioned = new Set<string>();
  readonly #watches = new Set<ServerResponse>();
  readonly #held = new Set<{ readonly agent: string; readonly resume: () => void }>();
  readonly #faults = new Set<{ readonly verb: Verb; readonly fault: Fault; readonly agent: string | undefined }>();
  #backend: Backend;
  #url = "";
  #admit: Admission = () => undefined;
  #serveBelow: SubresourceHandler = () => undefined;

  private constructor(backend: Backend) {
    this.#backend = backend;
  }

  static async start(): Promise<FaultyServer> {
    const server = new FaultyServer(await openBackend());
    server.#url = `http://127.0.0.1:${await listenLocally(server.#http)}`;
    return server;
  }

  get config(): ApiServerConfig {
    return plainConfig(this.#url);
  }

  /** A kubeconfig, in JSON, whose only cluster is this server. Cluster, user and context have this name. */
  kubeconfig(name = "test"): string {
    return JSON.stringify({
      apiVersion: "v1",
      kind: "Config",
      "current-context": name,
      clusters: [{ name, cluster: { server: this.#url } }],
      users: [{ name, user: {} }],
      contexts: [{ name, context: { cluster: name, user: name } }],
    });
  }

  get objects(): Backend["objects"] {
    return this.#backend.objects;
  }

  /** Queues a fault for the next request of this verb and, if given, of this user agent. */
  readonly inject = (verb: Verb, fault: Fault, agent?: string) => void this.#faults.add({ verb, fault, agent });
  readonly clearFaults = () => this.#faults.clear();
  /** Makes a user agent's further requests hang until `heal`, which resets their connections. Open watches go on. */
  readonly partition = (agent: string) => void this.#partitioned.add(agent);
  /** Returns the number of requests that hang in a partition or a `hold`. */
  readonly held = (agent?: string) => this.#heldOf(agent).length;
  readonly watches = () => this.#watches.size;
  readonly bookmark = () => this.#backend.bookmark();

  heal(agent: string): void {
    this.#partitioned.delete(agent);
    this.release(agent);
  }

  release(agent?: string): void {
    for (const one of this.#heldOf(agent)) {
      this.#held.delete(one);
      one.resume();
    }
  }

  /** Ends all open watches properly. */
  dropWatches(): void {
    for (const response of this.#watches) response.end();
  }

  /** Goes back to an empty, older state, as after the restore of an old backup. */
  async restore(): Promise<void> {
    this.#backend = await openBackend();
    this.dropWatches();
  }

  /** Sets a check of creations, updates and patches; the write is refused with the reply that the check returns. */
  admission(check: Admission): void {
    this.#admit = check;
  }

  /** Sets the handler of GET requests below an object, such as `log` and `proxy/…`. */
  serveBelow(serve: SubresourceHandler): void {
    this.#serveBelow = serve;
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#http.close(resolve));
    this.#http.closeAllConnections();
    await closed;
  }

  #heldOf(agent: string | undefined) {
    return [...this.#held].filter((one) => agent === undefined || one.agent === agent);
  }

  /** Resolves at `release`; never, if the client gives up before. */
  #hold(agent: string, response: ServerResponse): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const one = { agent, resume: resolve };
    this.#held.add(one);
    response.once("close", () => this.#held.delete(one));
    return promise;
  }

  #takeFault({ verb, agent }: LoggedRequest): Fault | undefined {
    const next = [...this.#faults].find((one) => one.verb === verb && (one.agent ?? agent) === agent);
    if (next) this.#faults.delete(next);
    return next?.fault;
  }

  async #intercept(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    response.on("error", () => {});
    const request = await readRequest(incoming);
    if (!request) return;
    this.requests.push(request);
    const isPartitioned = this.#partitioned.has(request.agent);
    const fault = isPartitioned ? undefined : this.#takeFault(request);
    const getsNoAnswer = isPartitioned || (fault?.kind === "stall" && request.verb !== "watch");
    if (getsNoAnswer || fault?.kind === "hold") await this.#hold(request.agent, response);
    if (getsNoAnswer || fault?.kind === "reset") response.destroy();
    else if (fault?.kind === "status") refuse(response, fault);
    else await this.#forward(request, response, fault);
  }

  async #forward(request: LoggedRequest, response: ServerResponse, fault: Fault | undefined): Promise<void> {
    const { subresource, ...target } = targetOf(request.path);
    const answer = request.verb === "get" && this.#serveBelow(target, subresource, request.query);
    if (answer) return answer(response);
    const forwarded = toServerRequest(request, response);
    const { body } = forwarded;
    if (isObject(body) && request.verb !== "delete") {
      const name = target.name || stringAt(objectAt(body, "metadata"), "name");
      const refusal = this.#admit({ ...target, name }, body);
      if (refusal) return sendReply(response, refusal, fault);
    }
    const result = await this.#backend.handle(forwarded, target.namespace);
    if (result.kind === "reply") return sendReply(response, withoutItemTypes(result.reply), fault);
    if (result.kind !== "lines") return void response.writeHead(404).end();
    this.#watches.add(response);
    await sendLines(response, fault?.kind === "repeat" ? this.#repeat(result.lines, target) : result.lines, fault);
    this.#watches.delete(response);
  }

  async *#repeat(lines: AsyncIterable<string>, { resource, namespace }: ObjectPath): AsyncGenerator<string> {
    for (const { type, entry } of this.objects.history())
      if (entry.resource.id === resource && entry.namespace === namespace)
        yield JSON.stringify({ type, object: entry.object });
    for await (const line of lines) yield* [line, line];
  }
}

/** kube-apiserver leaves the type out of a list's items, and clients have to cope with that. */
function withoutItemTypes({ status, body }: Reply): Reply {
  if (!Array.isArray(body["items"])) return { status, body };
  const items = body["items"].map(({ apiVersion: _, kind: __, ...item }) => item);
  return { status, body: { ...body, items } };
}

const writeVerbs: Readonly<Record<string, Verb>> = { POST: "create", PUT: "update", PATCH: "patch", DELETE: "delete" };

/** Undefined if the client hangs up while it is still sending. */
async function readRequest(incoming: IncomingMessage): Promise<LoggedRequest | undefined> {
  const read = await readBounded(incoming, Infinity);
  if (read.kind !== "whole") return undefined;
  const { pathname: path, searchParams: query } = new URL(incoming.url ?? "/", "http://server");
  const { "user-agent": agent = "", authorization = "" } = incoming.headers;
  const readVerb = targetOf(path).name === "" ? "list" : "get";
  const verb = query.get("watch") === "true" ? "watch" : (writeVerbs[incoming.method ?? ""] ?? readVerb);
  return { verb, path, query, agent, body: read.text, authorization };
}

function toServerRequest({ path, query, agent, body }: LoggedRequest, response: ServerResponse): ServerRequest {
  const { method = "", headers } = response.req;
  const closed = new AbortController();
  response.once("close", () => closed.abort());
  return {
    method,
    path,
    agent,
    query: (name) => query.get(name) ?? "",
    body: parseJson(body),
    bodyBytes: body.length,
    contentType: headers["content-type"] ?? "",
    accept: headers.accept ?? "",
    signal: closed.signal,
  };
}

/** Unlike the server's own parser, this also takes the long paths of `proxy/…`. */
function targetOf(path: string): ObjectPath & { readonly subresource: string } {
  const [, , group, version, ...rest] = decodeURIComponent(path)
    .replace(/^\/api\//, "/apis//")
    .split("/");
  const namespace = rest[0] === "namespaces" ? rest[1] : undefined;
  const [plural, name = "", ...below] = namespace === undefined ? rest : rest.slice(2);
  return { resource: `${group}/${version}/${plural}`, namespace, name, subresource: below.join("/") };
}
