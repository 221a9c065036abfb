/** Names of the elements in which two documents differ, and of their parent. */
export function findChangedElements(before: string, after: string): readonly string[] {
  const shorter = Math.min(before.length, after.length);
  let start = 0;
  while (start < shorter && before[start] === after[start]) start++;
  let end = 0;
  while (end < shorter - start && before.at(-1 - end) === after.at(-1 - end)) end++;
  if (start === shorter && before.length === after.length) return [];
  // Extends the difference to whole tags.
  start = before.lastIndexOf("<", start);
  const differing = [before, after].map((text) => text.slice(start, text.indexOf(">", text.length - end) + 1));
  const open: string[] = [];
  for (const [, slash, name = "", closed] of before.slice(0, start).matchAll(/<(\/?)(?:\w+:)?(\w+)[^>]*?(\/?)>/g)) {
    if (slash === "/") open.pop();
    else if (closed === "") open.push(name);
  }
  const names = differing.flatMap((text) => [...text.matchAll(/<\/?(?:\w+:)?(\w+)/g)].map(([, name = ""]) => name));
  return [...new Set([...names, open.at(-1) ?? ""])];
}
