// Counts with ioredis for four seconds, at the port of a server. No increment may be lost or applied twice.
const Redis = require("ioredis"), redis = new Redis(Number(process.argv[2]));
(async () => {
  const until = Date.now() + 4000;
  for (let added = 1; Date.now() < until; added++) {
    const sum = await redis.incr("added");
    if (sum !== added) throw new Error(`${added} times 1 was added, and the sum is ${sum}`);
  }
  process.exit();
})();
