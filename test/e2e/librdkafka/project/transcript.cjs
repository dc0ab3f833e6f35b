/**
 * `node transcript.cjs SEED FIRST COUNT FILE`: runs generated programs with the installed client, under `trial serve`,
 * and writes what each call has returned. Each program makes calls on a healthy cluster, then while all brokers are
 * down, and then shuts down. No result depends on timing, so both add-ons must give the same file.
 */
const { writeFileSync } = require('node:fs')
const { sleep } = require('./program.cjs')

const CallbackProgram = require('./callback-program.cjs')

const CLIENT = require('./client.cjs')

const PromiseProgram = CLIENT === 'node-rdkafka' ? undefined : require('./promise-program.cjs')

const control = (path, method = 'POST') => fetch(process.env.KAFKA_TRIAL_CONTROL + path, { method })

async function main(seed, first, count, file) {
  const indices = Array.from({ length: count }, (_, at) => first + at)
  const programs = indices.map(index => new ((index % 2 === 1 && PromiseProgram) || CallbackProgram)(seed, index))
  const all = step => Promise.all(programs.map(step))
  await all(one => one.start())
  await all(one => one.whileHealthy())
  await all(one => one.record('rebalances', () => one.rebalances))
  await all(one => one.connectHasty())
  for (const id of [1, 2, 3]) await control(`/faults/crash?target=broker-${id}`)
  await sleep(1_000)
  await all(one => one.whileDown())
  await control('/heal')
  await control('/healthy?within=120', 'GET')
  await all(one => one.shutDown())
  writeFileSync(file, `${programs.flatMap(one => one.lines).join('\n')}\n`)
  // Whether a consumer can leave after the outage depends on timing, and one that hangs would keep the process alive.
  process.kill(process.pid, 'SIGKILL')
}

void main(...process.argv.slice(2, 5).map(Number), process.argv[5])
