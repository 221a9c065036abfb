import dns, { type LookupAddress } from "node:dns";
import { expect, test, vi } from "vitest";
import { lookup } from "./dns-lookup.ts";

test("concurrent lookups of one name share a single query", async () => {
  const answers: ((error: Error | null, found: LookupAddress[]) => void)[] = [];
  const fakeLookup = (_name: string, _options: object, done: (typeof answers)[number]) => void answers.push(done);
  const spy = vi.spyOn(dns, "lookup").mockImplementation(fakeLookup as never);
  const find = (name: string, all: boolean) =>
    new Promise((resolve) => lookup(name, { all }, (error, found, family) => resolve(error ?? [found, family])));
  const lost = [find("lost.svc", true), find("lost.svc", false)];
  const other = find("other.svc", true);
  expect(spy).toHaveBeenCalledTimes(2);
  const address = { address: "10.0.0.7", family: 4 };
  answers[1]?.(null, [address]);
  expect(await other).toEqual([[address], undefined]);
  answers[0]?.(null, [address]);
  expect(await Promise.all(lost)).toEqual([
    [[address], undefined],
    ["10.0.0.7", 4],
  ]);
  // Machines move, so the next connection asks again.
  const gone = new Error("not found");
  const again = find("lost.svc", true);
  answers[2]?.(gone, []);
  expect(await again).toBe(gone);
  spy.mockRestore();
});

test("a site's names that never resolve take one thread, and block no other site's", async () => {
  using system = vi.spyOn(dns, "lookup").mockImplementation((() => {}) as never);
  using _v4 = vi.spyOn(dns.promises, "resolve4").mockRejectedValue(new Error("no data"));
  using _v6 = vi
    .spyOn(dns.promises, "resolve6")
    .mockImplementation(async (name) => (name === "honest.example" ? ["2001:db8::1"] : []));
  for (let i = 0; i < 8; i++) lookup(`${i}.hostile.example`, {}, () => {});
  const answer = await new Promise((resolve) => lookup("honest.example", {}, (...all) => resolve(all)));
  expect(answer).toEqual([null, "2001:db8::1", 6]);
  expect(system).toHaveBeenCalledTimes(1);
});
