/** Implements the store engine for MongoDB, which lets simulated services use a real `mongod`. */
import type { StoreDefinition } from '../../definition/definition.ts'
import type { StoreEngine, StoreServer } from '../stores/engine.ts'
import type { FoundProgram } from '../stores/find-program.ts'
import { Collections, type Snapshot } from './collections.ts'
import { Cursors } from './cursors.ts'
import { Mongod } from './mongod.ts'
import { MongodbProcess, type MongodbState } from './serve.ts'
import { Transactions } from './transactions.ts'
import { followMongodb } from './transcript.ts'

function start(program: FoundProgram): StoreServer<StoreDefinition, Snapshot> {
  const mongod = new Mongod(program)
  const newState = (startMs?: number): MongodbState => ({
    mongod,
    collections: new Collections(mongod, startMs),
    transactions: new Transactions(mongod),
    cursors: new Cursors(mongod),
  })
  let state = newState()
  return {
    reset(_, snapshot, startMs) {
      state.transactions.end()
      state.cursors.kill()
      state.collections.dropAll()
      state = newState(startMs)
      if (snapshot !== undefined) state.collections.restore(snapshot)
    },
    execute(text) {
      // An earlier migration program may have left a transaction open.
      state.transactions.abortAll()
      state.collections.execute(text)
    },
    snapshot: () => state.collections.snapshot(),
    seed: steps => state.collections.seed(steps),
    serve: machine => void new MongodbProcess(machine, state),
    effects: () => state.collections.effects(),
    rows: () => state.collections.effects(),
    skipGeneratedKeys: count => state.collections.skipIds(count),
    query: (collection, filter) => state.collections.query(collection, filter),
    stop: () => mongod.real.remove(),
  }
}

export const MONGODB: StoreEngine<StoreDefinition, Snapshot> = {
  program: {
    names: ['mongod'],
    install: 'micromamba install -c conda-forge mongodb, or brew install mongodb/brew/mongodb-community',
    versionIn: output => /^db version v(\d\S*)/m.exec(output)?.[1]?.replace(/^/, 'MongoDB '),
  },
  start,
  follow: followMongodb,
}
