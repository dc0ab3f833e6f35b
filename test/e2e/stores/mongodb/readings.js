// Stores each reading once.
const { MongoClient } = require('mongodb')
const consume = require('./consume.js')

const readings = new MongoClient(process.env.MONGODB_URI).db().collection('readings')

consume(({ readingId, celsius }) =>
  readings.updateOne({ _id: readingId }, { $setOnInsert: { celsius } }, { upsert: true }),
)
