/** The OpenAPI document as one web page, drawn by RapiDoc. It loads nothing else, so it works without the internet. */
import { readFile } from "node:fs/promises";
import type { HttpResponse } from "../runtime/http-responses.ts";
import rapidocUrl from "./rapidoc-url.ts";

/** The browser would present the bank's certificate for this page, so it gets no origin and can make no request. */
const POLICY = "sandbox allow-scripts; default-src 'none'; script-src data:; style-src 'unsafe-inline'; img-src data:";

const scriptOf = (code: string | Buffer): string =>
  `<script type="module" src="data:text/javascript;base64,${Buffer.from(code).toString("base64")}"></script>`;

export async function renderReference(api: object): Promise<HttpResponse> {
  const page = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>The gateway's API</title>
<rapi-doc render-style="read" schema-style="table" default-schema-tab="schema" sort-endpoints-by="none"
  schema-description-expanded="true" show-method-in-nav-bar="as-colored-text" use-path-in-nav-bar="true"
  show-header="false" update-route="false"
  allow-try="false" allow-authentication="false" allow-server-selection="false"></rapi-doc>
${scriptOf(await readFile(new URL(rapidocUrl, import.meta.url)))}
${scriptOf(`document.querySelector("rapi-doc").loadSpec(${JSON.stringify(api)});`)}
</html>
`;
  const headers = { "content-security-policy": POLICY };
  return { status: 200, type: "text/html; charset=utf-8", headers, body: [Buffer.from(page)] };
}
