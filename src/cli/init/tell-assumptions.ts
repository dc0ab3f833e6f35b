/** Says in plain lines what a config file assumes, and from which lines of the project. */
import type { System } from '../../service/init/find-addresses.ts'
import type { FoundMigrations } from '../../service/init/find-migrations.ts'
import { placeText } from '../../service/init/project.ts'
import type { FoundTopic } from '../../service/init/find-topics.ts'
import { recordValue } from '../../service/init/record-value.ts'
import type { SetVariable } from '../../service/init/service-environment.ts'
import { CLIENTS, type FoundService } from '../../service/init/survey.ts'
import { EXTENSIONS } from '../../service/definition.ts'

const WIDTH = 10

export function assumptionsOf(service: FoundService, environment: readonly SetVariable[]): readonly string[] {
  const { entry, client, traffic, database, record, addresses } = service
  const lines: string[] = []
  const tell = (what: string, text: string): void => void lines.push(`  ${what.padEnd(WIDTH)}${text}`)
  tell(
    'program',
    `${entry.file || 'unknown'}: ${entry.because}${entry.place === undefined ? '' : ` (${placeText(entry.place)})`}`,
  )
  tell('client', `${client.name} (${placeText(client.place)})`)
  tell('reads', topics(traffic.reads) || 'no topic that is known')
  if (traffic.groups.length > 0) tell('group', topics(traffic.groups))
  tell('writes', traffic.writes.length > 0 ? topics(traffic.writes) : 'no topic')
  const value = record && recordValue(traffic.reads[0]?.text ?? '', record.shape, service.inserted)
  if (value !== undefined && record !== undefined)
    tell(
      'records',
      `JSON with ${value.fields.join(', ')} (${placeText(record.place)}); ${value.identity} tells them apart`,
    )
  const brokers = environment.filter(({ role }) => role === 'kafka')
  const fixed = (system: System): string =>
    addresses.fixed
      .filter(one => one.system === system)
      .map(
        ({ address, place, isKnown }) =>
          `${address} (${placeText(place)})${isKnown ? ", which leads to the trial's own" : ''}`,
      )
      .join(', ')
  tell('brokers', variables(brokers) || fixed('kafka') || 'unknown: nothing here seems to hold their addresses')
  if (database !== undefined) {
    const urls = environment.filter(({ role }) => role === 'postgres')
    tell('database', `PostgreSQL with ${database.client} (${placeText(database.place)})${tablesOf(database)}`)
    const address = fixed('postgres') || variables(urls)
    if (address !== '') tell('', address)
  }
  if (service.sqlite !== undefined) {
    const { client: module, place, file } = service.sqlite
    const tables = database === undefined && file !== undefined ? tablesOf(service.sqlite) : ''
    tell('database', `SQLite with ${module} (${placeText(place)})${file === undefined ? '' : ` in ${file}`}${tables}`)
    tell('instances', '1, because each machine has its own SQLite file')
  }
  const guesses = environment.filter(({ isGuess }) => isGuess)
  if (guesses.length > 0) tell('guessed', `${variables(guesses)}: no file has a value`)
  const placeholders = environment.filter(({ isPlaceholder }) => isPlaceholder === true)
  if (placeholders.length > 0)
    tell('replaced', `${variables(placeholders)}: placeholders, since the values may be secret. Put back what is not`)
  return lines
}

function tablesOf({ migrations, command, atStart }: FoundMigrations): string {
  if (atStart !== undefined) return `; the service runs its migrations itself (${placeText(atStart)})`
  if (command !== undefined) return `, tables from \`${[command.entry, ...command.args].join(' ')}\``
  return migrations.length > 0 ? `, tables from ${migrations.join(', ')}` : ''
}

const topics = (found: readonly FoundTopic[]): string =>
  found
    .map(({ text, place, variable }) => {
      const source = place === undefined ? 'seen when it ran' : placeText(place)
      return `${text} (${source}${variable === undefined ? '' : `, ${variable}`})`
    })
    .join(', ')

const variables = (set: readonly SetVariable[]): string =>
  set.map(({ name, place }) => `${name} (${placeText(place)})`).join(', ')

function sqliteDoubts({ sqlite }: FoundService): readonly string[] {
  if (sqlite === undefined || sqlite.atStart !== undefined) return []
  const isLeftOut = sqlite.programs !== undefined || (sqlite.file === undefined && tablesOf(sqlite) !== '')
  return isLeftOut ? ['the migrations of SQLite do not run yet: complete `sqlite: { file, migrations }`'] : []
}

/** What the user must look at, because nothing here can settle it. */
export function doubtsOf(service: FoundService, others: readonly FoundService[]): readonly string[] {
  const { client, traffic, missing, database, addresses } = service
  return [
    ...addresses.fixed
      .filter(({ isKnown }) => !isKnown)
      .map(
        ({ system, address, place }) =>
          `${address} (${placeText(place)}) leads nowhere in a trial: take the address from a variable, ` +
          `or use port ${system === 'kafka' ? 9092 : 5432}`,
      ),
    ...(CLIENTS[client.name] === 'native'
      ? [`${client.name} is a native add-on, which a trial cannot run: test this service with \`trial serve\``]
      : []),
    ...missing.map(
      ({ package: name, place, system }) =>
        `${name} (${placeText(place)}) needs ${system}, which a trial does not have: replace it by \`standIns\``,
    ),
    ...(database === undefined ? sqliteDoubts(service) : []),
    ...(database?.programs === undefined
      ? []
      : [
          `the migrations in ${database.programs} are programs: name the file that runs them, such as migrate.js, in ` +
            '`postgres: { migrations }`',
        ]),
    ...(database?.extensions ?? [])
      .filter(name => !EXTENSIONS.includes(name))
      .map(name => `the service needs the extension ${name}, which the PostgreSQL of a trial does not have`),
    ...(traffic.unknown.length > 0 && traffic.reads.length > 0
      ? [
          `some topics are only known when the program runs (${traffic.unknown.map(placeText).join(', ')}): add them to ` +
            '`feeds` or `writes` if they are missing there',
        ]
      : []),
    ...others.map(({ entry, traffic: { reads } }) => {
      const names = reads.map(({ text }) => text).join(', ')
      return `also found: ${entry.file}${names === '' ? ', which reads no topic' : `, which reads ${names}`}`
    }),
  ]
}
