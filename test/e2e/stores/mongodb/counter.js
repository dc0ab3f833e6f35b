// Counts each reading once, in the document of its sensor.
const { MongoClient } = require('mongodb')
const consume = require('./consume.js')

const sensors = new MongoClient('mongodb://app:secret@db/weather?authSource=admin').db().collection('sensors')

consume(({ readingId }) =>
  sensors.updateOne(
    { sensor: readingId, isCounted: false },
    { $inc: { count: 1 }, $set: { isCounted: true }, $currentDate: { countedAt: true } },
  ),
)
