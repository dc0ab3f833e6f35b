/**
 * This program creates a service's tables from its entities or models. It starts the service, makes its TypeORM,
 * MikroORM or Sequelize synchronize the schema once initialized, and exits. It runs in the simulation, as a service
 * does. Its arguments are the service's main file and the arguments for that file.
 */
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

/** A value from one of the user's packages, whose types are not installed here. */
// oxlint-disable-next-line typescript/no-explicit-any
type Foreign = any

/** How long to wait for the models, which a service defines only after it has created its Sequelize instance. */
const MODELS_DEFINED_MS = 1_000

const main = resolve(process.argv[2]!)
process.argv.splice(1, 2, main)
const { exit } = process
// Only the database is running, so the service may well fail. That must not end the process.
for (const event of ['uncaughtException', 'unhandledRejection']) process.on(event, error => console.error(error))
process.exitCode = 1
process.exit = (() => {}) as typeof exit

function installed(name: string): Foreign {
  try {
    return createRequire(main)(name)
  } catch {
    return undefined
  }
}

async function endAfter(work: () => Promise<unknown>): Promise<void> {
  try {
    await work()
  } catch (error) {
    console.error(error)
    exit(1)
  }
  exit(0)
}

const typeorm = installed('typeorm')
const source = (typeorm?.DataSource ?? typeorm?.Connection)?.prototype
const connect = source?.initialize === undefined ? 'connect' : 'initialize'
const connects = source?.[connect]
if (source !== undefined)
  source[connect] = function (this: Foreign) {
    return endAfter(async () => (await connects.call(this)).synchronize())
  }

const mikro = installed('@mikro-orm/core')?.MikroORM
const init = mikro?.init
if (mikro !== undefined)
  mikro.init = function (this: Foreign, options: unknown) {
    return endAfter(async () => {
      const { schema } = await init.call(this, options)
      await (schema.update ?? schema.updateSchema).call(schema)
    })
  }

installed('sequelize')?.Sequelize.afterInit((sequelize: Foreign) => {
  setTimeout(() => void endAfter(() => sequelize.sync()), MODELS_DEFINED_MS)
})

await import(pathToFileURL(main).href)
