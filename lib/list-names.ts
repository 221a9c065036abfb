const maxListedNames = 5;

/** Lists names in a length that fits any message. */
export function listNames(names: readonly string[]): string {
  const more = names.length > maxListedNames ? ` and ${names.length - maxListedNames} more` : "";
  return `${names.slice(0, maxListedNames).join(", ")}${more}`;
}
