/**
 * Fills the server's time zone tables from the system's zone files (RFC 8536), as the servers' Docker images
 * do. Their `mysql_tzinfo_to_sql` is missing from minimal packages, and writes each zone several times.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

const ZONE_FILES = '/usr/share/zoneinfo'
const HEADER_BYTES = 44
/** Leaves out the copies in `posix` and `right`, and `localtime`, which differs between machines. */
const ZONE_NAME = /^[A-Z][\w+-]*$/

/** MariaDB reads these tables only if they exist when it starts. MySQL creates its own. */
export const TIME_ZONE_TABLES = [
  'time_zone_name (Name char(64) primary key, Time_zone_id int unsigned not null)',
  "time_zone (Time_zone_id int unsigned primary key, Use_leap_seconds enum('Y', 'N') not null)",
  `time_zone_transition (Time_zone_id int unsigned, Transition_time bigint, Transition_type_id int unsigned not null,
    primary key (Time_zone_id, Transition_time))`,
  `time_zone_transition_type (Time_zone_id int unsigned, Transition_type_id int unsigned, \`Offset\` int not null,
    Is_DST tinyint unsigned not null, Abbreviation char(8) not null, primary key (Time_zone_id, Transition_type_id))`,
  'time_zone_leap_second (Transition_time bigint primary key, Correction int not null)',
].map(table => `create table mysql.${table} engine = MyISAM character set utf8`)

/** The rows of one zone as SQL values, without the zone's id. */
interface Zone {
  readonly transitions: readonly string[]
  readonly types: readonly string[]
}

function namesBelow(folder: string): string[] {
  const names = readdirSync(folder).filter(name => ZONE_NAME.test(name) && existsSync(join(folder, name)))
  return names.sort().flatMap(name => {
    const path = join(folder, name)
    return statSync(path).isDirectory() ? namesBelow(path).map(inner => `${name}/${inner}`) : name
  })
}

/** Reads the block with 32-bit times, which is the range of TIMESTAMP. */
function zoneIn(file: Buffer): Zone | undefined {
  if (file.length < HEADER_BYTES || file.toString('latin1', 0, 4) !== 'TZif') return undefined
  const timeCount = file.readUInt32BE(32)
  const typeCount = file.readUInt32BE(36)
  const letterCount = file.readUInt32BE(40)
  const indexesAt = HEADER_BYTES + 4 * timeCount
  const typesAt = indexesAt + timeCount
  const lettersAt = typesAt + 6 * typeCount
  // In a file of `zic -b slim` this block is a placeholder, which would make the zone equal to UTC.
  if (letterCount <= 1 || file.length < lettersAt + letterCount) return undefined
  return {
    transitions: Array.from(
      { length: timeCount },
      (_, at) => `${file.readInt32BE(HEADER_BYTES + 4 * at)},${file[indexesAt + at]}`,
    ),
    types: Array.from({ length: typeCount }, (_, index) => {
      const at = typesAt + 6 * index
      const letters = file.toString('latin1', lettersAt + file[at + 5]!, lettersAt + letterCount)
      return `${index},${file.readInt32BE(at)},${file[at + 4]},'${/^[\w+-]{0,8}/.exec(letters)![0]}'`
    }),
  }
}

/** Returns the INSERT statements, or none on a system without zone files. */
export function timeZoneInserts(): string[] {
  const rows: Record<string, string[]> = {}
  const add = (table: string, row: string): void => void (rows[table] ??= []).push(`(${row})`)
  /** Zone ids are keyed by the content of the file, because many names share one zone. */
  const ids = new Map<string, number>()
  for (const name of existsSync(ZONE_FILES) ? namesBelow(ZONE_FILES) : []) {
    const file = readFileSync(join(ZONE_FILES, name))
    const content = file.toString('latin1')
    if (!ids.has(content)) {
      const id = ids.size + 1
      const zone = zoneIn(file)
      if (zone === undefined) continue
      ids.set(content, id)
      add('time_zone', `${id},'N'`)
      for (const row of zone.transitions) add('time_zone_transition', `${id},${row}`)
      for (const row of zone.types) add('time_zone_transition_type', `${id},${row}`)
    }
    add('time_zone_name', `'${name}',${ids.get(content)}`)
  }
  return Object.entries(rows).map(([table, values]) => `insert into mysql.${table} values ${values.join()}`)
}
