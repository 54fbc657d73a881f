// Adds jobs to a BullMQ queue, or runs them until the queue is empty.
//
// usage: node examples/jobs.js PORT add NAME... | node examples/jobs.js PORT run
const { Queue, Worker } = require("bullmq");

const [port, action, ...names] = process.argv.slice(2);
const options = { connection: { host: "127.0.0.1", port: Number(port) } };

async function add() {
  const queue = new Queue("jobs", options);
  for (const name of names) {
    await queue.add(name, {});
    console.log(`added ${name}`);
  }
  await queue.close();
}

function run() {
  const worker = new Worker("jobs", async (job) => console.log(`ran ${job.name}`), options);
  worker.once("drained", () => worker.close());
}

({ add, run })[action]();
