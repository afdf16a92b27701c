import { test } from 'tap'
import { claimStep, parseClaim } from '../../../src/machines/clones/claim.ts'

const first = { boot: 'a', ip: '10.0.0.1', rank: 4 }
const later = { boot: 'b', ip: '10.0.0.2', rank: 5 }
const refusal = { ...first, refused: 'b' }

void test('a machine with a duplicate identity yields only if the running one refuses it', async (t) => {
  const booted = { ...later, rank: undefined }
  t.same(claimStep(booted, first), { type: 'write', claim: later }, 'a boot waits for nothing')
  t.same(claimStep(booted, later), { type: 'hold' }, 'a restart of the service writes nothing')
  t.same(claimStep(first, later), { type: 'write', claim: refusal })
  t.same(claimStep(later, refusal), { type: 'stand-back', holderIp: first.ip })
  t.same(claimStep(booted, refusal), { type: 'write', claim: later }, 'an old refusal')
  const again = { type: 'write', claim: { ...later, refused: undefined } }
  t.same(claimStep(later, first), again, 'a restore has brought an old claim back')
  for (const text of ['{', 'null', '{"boot":"c"}'])
    t.same(claimStep(later, parseClaim(text)), again)
})
