// Enters each reading once: the entry, its mark and a total that all instances change are one transaction.
const mongoose = require('mongoose')
const consume = require('./consume.js')

const Seen = mongoose.model('Seen', new mongoose.Schema({ readingId: { type: Number, unique: true } }))
const Entry = mongoose.model('Entry', new mongoose.Schema({ readingId: Number, celsius: Number }, { timestamps: true }))
const Total = mongoose.model('Total', new mongoose.Schema({ _id: String, count: Number }))

async function enter(reading, session) {
  if (await Seen.exists({ readingId: reading.readingId }).session(session)) return
  await Seen.create([{ readingId: reading.readingId }], { session })
  await Entry.create([reading], { session })
  await Total.updateOne({ _id: 'all' }, { $inc: { count: 1 } }, { session, upsert: true })
}

async function main() {
  await mongoose.connect('mongodb://one:27017,two:27018/weather?replicaSet=production')
  await Promise.all([Seen.init(), Entry.init(), Total.init()])
  await consume(reading => mongoose.connection.transaction(session => enter(reading, session)))
}

main()
