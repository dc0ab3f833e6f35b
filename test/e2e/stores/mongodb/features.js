// Uses what a trial has to make repeatable in MongoDB, and asserts what a real server does. It stores its records only
// after all of that has held.
const assert = require('node:assert/strict')
const fs = require('node:fs')
const { setTimeout: sleep } = require('node:timers/promises')
const consume = require('./consume.js')

const { DRIVER, MONGO_URL } = process.env
const { MongoClient } = DRIVER.startsWith('mongoose') ? require(DRIVER).mongo : require(DRIVER)
const client = new MongoClient(MONGO_URL)
const isNow = date => assert.ok(Math.abs(date - Date.now()) < 2000, `${date} is not now`)

async function hasEnded(promise) {
  return Promise.race([promise.then(() => true), sleep(500, false)])
}

async function begin() {
  const session = client.startSession()
  session.startTransaction({ readConcern: { level: 'snapshot' }, writeConcern: { w: 'majority' } })
  return session
}

const features = {
  async 'times and ids'(things) {
    await things.updateOne({ a: 1 }, { $currentDate: { at: true } }, { upsert: true })
    await things.replaceOne({ a: 2 }, { a: 2 }, { upsert: true })
    await things.replaceOne({ a: 2 }, { a: 2, at: new Date() }, { upsert: true })
    await things.findOneAndUpdate({ a: 3 }, [{ $set: { at: '$$NOW' } }], { upsert: true })
    await things.insertOne({ a: 4, at: new Date() }, { forceServerObjectId: true })
    const all = await things.find().toArray()
    assert.equal(all.length, 4)
    for (const { _id, at } of all) [at, _id.getTimestamp()].forEach(isNow)
  },
  async 'cursors and orders'(things) {
    await things.insertMany(Array.from({ length: 30 }, (_, n) => ({ n, kind: `k${n % 7}` })))
    assert.equal((await things.find().batchSize(7).toArray()).length, 30)
    const open = things.find().batchSize(2)
    await open.next()
    await open.close()
    const groups = await things.aggregate([{ $group: { _id: '$kind', all: { $addToSet: '$n' } } }]).toArray()
    assert.deepEqual(groups[0], { _id: 'k0', all: [0, 7, 14, 21, 28] })
    assert.equal((await things.distinct('kind')).length, 7)
  },
  async indexes(things) {
    await things.insertOne({ a: 1 })
    await things.createIndex({ a: 1 }, { unique: true })
    await assert.rejects(things.insertMany([{ a: 1 }, { a: 2 }], { ordered: false }), { code: 11000 })
    assert.equal(await things.countDocuments(), 2)
    assert.equal((await things.indexes()).length, 2)
    await things.insertOne({ a: 3 }, { writeConcern: { w: 0 } })
  },
  async 'a write waits for a transaction, and runs once'(things) {
    await things.insertMany([
      { _id: 1, n: 0 },
      { _id: 2, n: 0 },
    ])
    const [session, other] = [await begin(), await begin()]
    await things.updateOne({ _id: 2 }, { $inc: { n: 10 } }, { session })
    await assert.rejects(things.updateOne({ _id: 2 }, { $inc: { n: 1 } }, { session: other }), { code: 112 })
    await assert.rejects(things.updateOne({ _id: 2 }, { $inc: { n: 1 } }, { maxTimeMS: 100 }), { code: 50 })
    await things.updateOne({ _id: 1 }, { $inc: { n: 100 } })
    const waiting = [things.updateMany({}, { $inc: { n: 1 } }), things.createIndex({ n: 1 })]
    assert.equal(await hasEnded(Promise.race(waiting)), false)
    await session.commitTransaction()
    await Promise.all(waiting)
    assert.deepEqual(await things.find().toArray(), [
      { _id: 1, n: 101 },
      { _id: 2, n: 11 },
    ])
  },
  async 'a transaction creates a collection'(things) {
    const session = client.startSession()
    session.startTransaction()
    await things.insertOne({ _id: 1 }, { session })
    const other = things.insertOne({ _id: 2 })
    await hasEnded(other)
    await session.commitTransaction().catch(error => assert.equal(error.code, 112))
    await other
  },
  async 'transactions and documents expire'(things) {
    await things.createIndex({ at: 1 }, { expireAfterSeconds: 1 })
    await things.insertMany([{ _id: 1, at: new Date() }, { _id: 2 }])
    const [session, began] = [await begin(), Date.now()]
    await things.deleteOne({ _id: 2 }, { session })
    await things.updateOne({ _id: 2 }, { $set: { n: 1 } })
    assert.equal(Math.round((Date.now() - began) / 1000), 60)
    await assert.rejects(session.commitTransaction(), { code: 251 })
    await sleep(60_000)
    assert.deepEqual(await things.find().toArray(), [{ _id: 2, n: 1 }])
  },
  async 'retries without a pause outlast an abandoned transaction'(things) {
    await things.insertOne({ _id: 1, n: 0 })
    await things.updateOne({ _id: 1 }, { $inc: { n: 10 } }, { session: await begin() })
    let attempts = 0
    await client.startSession().withTransaction(session => {
      assert.ok(++attempts < 200, 'the retries are not slowed down')
      return things.updateOne({ _id: 1 }, { $inc: { n: 1 } }, { session })
    })
    assert.deepEqual(await things.findOne(), { _id: 1, n: 1 })
  },
  async 'change streams'(things) {
    await things.insertOne({ _id: 0 })
    const stream = things.watch([], { fullDocument: 'updateLookup' })
    const next = stream.next()
    await sleep(1500)
    await things.insertOne({ _id: 1 })
    const first = await next
    assert.deepEqual(first.fullDocument, { _id: 1 })
    isNow(first.wallTime)
    await things.updateOne({ _id: 1 }, { $set: { n: 1 } })
    const second = await stream.next()
    await stream.close()
    const resumed = things.watch([], { resumeAfter: first._id })
    assert.deepEqual((await resumed.next())._id, second._id)
    await resumed.close()
  },
  async 'the catalog'(_, db) {
    await db.listCollections().toArray()
    await Promise.all([db.stats(), db.admin().ping(), db.admin().serverInfo(), db.admin().listDatabases()])
    assert.deepEqual(await db.collection('settings').distinct('name'), ['migrated', 'seeded'])
  },
}

async function main() {
  const db = (await client.connect()).db()
  for (const [at, feature] of Object.values(features).entries()) await feature(db.collection(`things${at}`), db)
  await consume(({ readingId }) =>
    db.collection('readings').updateOne({ readingId }, { $set: { readingId } }, { upsert: true }),
  )
}

// A restart would meet the data of the first start, and its error would hide the true one.
if (fs.existsSync('failure')) throw new Error(fs.readFileSync('failure', 'utf8'))
main().catch(error => {
  fs.writeFileSync('failure', error.stack.replace(/\s+/g, ' '))
  throw error
})
