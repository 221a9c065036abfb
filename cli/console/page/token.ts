/** Adds the token in the page's own address to the path of a request. */
export function withToken(path: string): string {
  const url = new URL(path, location.href);
  url.searchParams.set("token", new URLSearchParams(location.search).get("token") ?? "");
  return url.pathname + url.search;
}
