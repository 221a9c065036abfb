/** Returns the URL of a console's route, with the token of the address that the console has printed. */
export function consoleRoute(printed: string, path: string): string {
  const url = new URL(path, printed);
  url.searchParams.set("token", new URL(printed).searchParams.get("token") ?? "");
  return url.href;
}
