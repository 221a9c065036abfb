/** Short runs of the benchmarks. documented-commands.test.ts compares the documented options with these. */
export const smokeBenchmarks: Readonly<Record<string, string>> = {
  bench: `
npm run bench -- --figure documents --scenario post,grpc --window 20 --runs 1 --seconds 0.2 --warmup 0 \\
  --json out.json --write docs/internals/benchmarks.md --profile .bench/profiles
npm run bench -- --figure operator --swarms 2 --runs 1 --seconds 1
npm run bench -- --figure hub --shards 3 --runs 1
npm run bench -- --figure statements --payments 2000 --rounds 2 --runs 1
npm run bench -- --bounds components/shortened-poll
npm run bench -- --help
ls out.json .bench/profiles/*.cpuprofile`,
  "bench of the ledger": `
npm run bench -- --figure singles --window 2000 --runs 1 --seconds 1 --warmup 0
npm run bench -- --figure wan --honest --runs 1 --seconds 1 --warmup 0
npm run bench -- --figure roles --runs 1 --seconds 1 --warmup 0`,
  "bench of shards": "npm run bench -- --figure shards --counts 2 --runs 1 --seconds 1 --warmup 0",
  "bench of an old chain": `
npm run bench -- --figure age --age 1m --rate 10 --runs 1 --seconds 1 --warmup 0 --soak 0.02
npm run bench -- --figure join --age 1m --rate 10 --runs 1`,
};
