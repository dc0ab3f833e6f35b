/** Finds packages of a service that speak to systems which a trial does not have. */
import { lineOf, type Place, readJson } from './project.ts'
import type { Sources } from './sources.ts'

export interface MissingSystem {
  readonly package: string
  readonly place: Place
  /** What the package needs. */
  readonly system: string
}

const SYSTEMS: readonly (readonly [RegExp, string])[] = [
  [/^(?:ioredis|redis|@redis\/client|bull|bullmq|@nestjs\/bullm?q?)$/, 'Redis'],
  [/^(?:mongodb|mongoose|@nestjs\/mongoose)$/, 'MongoDB'],
  [/^(?:mysql2?|mariadb)(?:\/|$)/, 'MySQL'],
  [/^(?:amqplib|amqp-connection-manager|rhea)$/, 'a message broker other than Kafka'],
  [/^(?:mssql|tedious|oracledb|cassandra-driver|neo4j-driver)$/, 'a database other than PostgreSQL'],
  [/^(?:bcrypt|sharp|canvas|pg-native)$/, 'a native add-on'],
]
const PRISMA = '@prisma/client'

export function findMissing(sources: Sources, files: readonly string[]): readonly MissingSystem[] {
  const { project } = sources
  const found = new Map<string, MissingSystem>()
  const adapted = project.files.some(
    file =>
      file.endsWith('package.json') &&
      Object.keys((readJson(project, file)?.['dependencies'] ?? {}) as object).includes('@prisma/adapter-pg'),
  )
  for (const file of files) {
    for (const name of sources.importsOf(file)) {
      const system =
        name === PRISMA && !adapted
          ? 'a native add-on, unless it uses `@prisma/adapter-pg`'
          : SYSTEMS.find(([pattern]) => pattern.test(name))?.[1]
      if (system === undefined || found.has(name)) continue
      const line = lineOf(project.text(file)!, new RegExp(`['"]${name}['"]`))
      found.set(name, { package: name, place: { file, line }, system })
    }
  }
  return [...found.values()]
}
