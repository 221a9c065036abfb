/** Names an image in a column: `1.2.0` for `host:5000/swarm:1.2.0@sha256:…`; without a tag, 12 digits of its digest. */
export function releaseOf(image: string): string {
  const digest = /sha256:([0-9a-f]{12})[0-9a-f]{52}$/.exec(image);
  const name = image.slice(0, digest?.index).replace(/@$/, "");
  return /:([\w.-]{1,128})$/.exec(name)?.[1] ?? digest?.[1] ?? "latest";
}

/** The image without tag and digest: `host:5000/swarm`. */
export const repositoryOf = (image: string): string => image.replace(/@[^/]*$/, "").replace(/:[^/:]*$/, "");
