/** `npm run reproduce`: shows known issues on real Kafka. Each scene must show its harm, and its control must not. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command, Option } from 'commander'
import { KAFKA_VERSION } from '../../src/backend/kafka/jvm/kafka-install.ts'
import { openKafka } from '../../src/backend/kafka/jvm/open-kafka.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import { oneOf, wholeNumber } from '../../src/cli/suggest.ts'
import { SCENES } from './index.ts'
import { runScenes } from './run-scenes.ts'
import type { Result, Scene } from './scene.ts'
import { Cluster } from './stage/cluster.ts'

const program = new Command('reproduce')
  .description('shows known issues on real Kafka, each with a control')
  .argument('[ID...]', 'only these known issues')
  .addOption(
    new Option('--release <VERSION>', 'the release that Maven fetches').default(KAFKA_VERSION).conflicts('kafkaHome'),
  )
  .option('--kafka-home <DIR>', 'a distribution or a build of Kafka, in place of the jars from Maven')
  .option('--tries <N>', 'how often a scene with an unknown result is played, each time on a new cluster', '3')
  .option('--logs <DIR>', "write the servers' logs here for each scene that is not seen")
  .option('--list', 'print the scenes, and play none')
  .parse()
const options = program.opts<{
  release: string
  kafkaHome?: string
  tries: string
  logs?: string
  list?: true
}>()

function chosenScenes(): readonly Scene[] {
  const known = SCENES.map(scene => scene.id)
  const ids = program.args.map(id => oneOf('scene', id, known))
  return SCENES.filter(scene => ids.length === 0 || ids.includes(scene.id))
}

function describe(result: Result): string {
  if (result.verdict === 'unknown') return result.reason
  return `${JSON.stringify(result.observed)}; control: ${JSON.stringify(result.inControl)}`
}

function writeLogs(folder: string, scene: Scene, cluster: Cluster): void {
  mkdirSync(folder, { recursive: true })
  for (const id of cluster.ids) writeFileSync(join(folder, `${scene.id}-${id}.log`), cluster.server(id).log.join('\n'))
}

async function play(scenes: readonly Scene[], tries: number): Promise<boolean> {
  const { kafkaHome: home, release: version } = options
  if (!/^\d+\.\d+\.\d+$/.test(version))
    throw new TrialError(
      'usage',
      `'${version}' is not a release of Kafka`,
      `--release takes a version such as ${KAFKA_VERSION}`,
    )
  const group = await openKafka({ home, version, note: text => console.log(text) })
  console.log(`Kafka ${group.kafka.version}, ${scenes.length} of ${SCENES.length} scenes`)
  let cluster: Cluster | undefined
  let start = performance.now()
  const results = await runScenes(scenes, {
    tries,
    open: async shape => (cluster = await Cluster.open(group, shape)),
    report(scene, result, isLast) {
      const seconds = ((performance.now() - start) / 1_000).toFixed(0).padStart(4)
      console.log(`${(isLast ? result.verdict : 'again').padEnd(8)} ${seconds} s  ${scene.id}: ${describe(result)}`)
      if (options.logs !== undefined && cluster && result.verdict !== 'seen') writeLogs(options.logs, scene, cluster)
      start = performance.now()
    },
  }).finally(() => group.close())
  const passed = results.filter(result => result.verdict === 'seen').length
  console.log(`${passed} passed, ${results.length - passed} failed`)
  return passed === results.length
}

try {
  const scenes = chosenScenes()
  const tries = wholeNumber('--tries', options.tries, 1, 100)
  if (options.list) for (const { id, does, control } of scenes) console.log(`${id}\n  ${does}\n  Control: ${control}`)
  else if (!(await play(scenes, tries))) process.exitCode = 1
} catch (error) {
  if (!(error instanceof TrialError)) throw error
  console.error(`error: ${error.message}${error.hint === undefined ? '' : `\nhint: ${error.hint}`}`)
  process.exitCode = 2
}
