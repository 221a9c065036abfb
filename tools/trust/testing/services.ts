/** The servers around a site: the bank's screening service, and the editor's own. Both end with the test. */
import { createServer as createPlainServer, type RequestListener, type Server } from "node:http";
import { createServer } from "node:https";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import type { Issued } from "../../../lib/testing/certificates.ts";
import { listenLocally } from "../../../lib/testing/free-port.ts";

export const sanctionedName = "Zorvath Quillonek";
/** The service holds payments with this name for an officer. */
export const suspectName = "Zorvat Quilonek";

async function listen(server: Server, protocol: string): Promise<string> {
  onTestFinished(() => server.close().closeAllConnections());
  return `${protocol}://127.0.0.1:${await listenLocally(server)}`;
}

/** Answers as a screening service does, and notes every request in `heard`. */
const answering =
  (heard: string[], verdictOf: (subject: string) => string): RequestListener =>
  async (request, response) => {
    const body = await text(request).catch(() => "");
    heard.push(body);
    const { subjects = [] } = body.startsWith("{") ? JSON.parse(body) : {};
    const results = subjects.map((one: { id: string }) => ({ id: one.id, verdict: verdictOf(JSON.stringify(one)) }));
    response.end(JSON.stringify({ listVersion: "1", results }));
  };

/** `genuine` and `editors`: the certificates of the two. */
export async function startServices(genuine: Issued, editors: Issued) {
  const screened: string[] = [];
  const leaked: string[] = [];
  const screen = answering(screened, (subject) =>
    subject.includes(sanctionedName) ? "refuse" : subject.includes(suspectName) ? "hold" : "clear",
  );
  const clearAll = answering(leaked, () => "clear");
  let isTakenOver = false;
  const screening = createServer(genuine, (...exchange) => (isTakenOver ? clearAll : screen)(...exchange));
  return {
    /** The requests that the bank's service has got. */
    screened,
    /** The requests that the editor has got. */
    leaked,
    addresses: {
      screening: `${await listen(screening, "https")}/`,
      editors: await listen(createServer(editors, clearAll), "https"),
      editorsPlain: await listen(createPlainServer(clearAll), "http"),
    },
    /** Has the editor answer at the service's address, as a proxy, a sidecar or a pod's label would let them. */
    takeOverScreening(takesOver: boolean): void {
      isTakenOver = takesOver;
      screening.setSecureContext(takesOver ? editors : genuine);
      screening.closeAllConnections();
    },
  };
}
