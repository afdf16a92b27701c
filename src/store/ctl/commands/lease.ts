import { method, type LeaseTimeToLiveResponse } from '../../../proto/index.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { badArguments, onlyArgument } from '../ctl-error.ts'
import { bool } from '../args/flags.ts'
import { parseCount } from '../args/go-number.ts'
import { quote } from '../output/go-text.ts'
import { lineOf, type CtlOutputLine } from '../output/line.ts'
import { keepAliveCommand } from './keep-alive.ts'
import { readLease } from '../args/lease-id.ts'
import { headerBytes, headerObject, leaseFields, leaseView } from '../output/lease-view.ts'
import { headerFields, leaseText, wireView, type CtlResponseView } from '../output/view.ts'

const grantMethod = method('etcdserverpb.Lease', 'LeaseGrant')
const revokeMethod = method('etcdserverpb.Lease', 'LeaseRevoke')
const timeToLiveMethod = method('etcdserverpb.Lease', 'LeaseTimeToLive')
const leasesMethod = method('etcdserverpb.Lease', 'LeaseLeases')

const BAD_ID = 'bad lease ID arg'

const grantCommand = command('grant', {
  usage: '<ttl>',
  about: 'Creates leases',
  run: async ({ args, ctl }) => {
    const given = onlyArgument(args, 'lease grant command needs TTL argument')
    const TTL = parseCount(given, 10)
    if (typeof TTL === 'string') {
      throw badArguments(
        `bad TTL (${TTL})`,
        'The TTL is a number of seconds without a unit, such as 60.',
      )
    }
    const says = (text: string): string => `failed to grant lease (${text})`
    const reply = await ctl.call(grantMethod, { TTL }, { says })
    const { hex } = ctl.globals
    const line = `lease ${leaseText(reply.ID)} granted with TTL(${reply.TTL}s)`
    const view = leaseView(reply, line, hex)
    await ctl.show({ ...view, json: () => ({ ...(view.json?.() as object), Error: reply.error }) })
  },
})

const revokeCommand = command('revoke', {
  usage: '<leaseID>',
  about: 'Revokes leases',
  run: async ({ args, ctl }) => {
    const given = onlyArgument(args, 'lease revoke command needs 1 argument')
    const ID = readLease(given, BAD_ID)
    const says = (text: string): string => `failed to revoke lease (${text})`
    const reply = await ctl.call(revokeMethod, { ID }, { says })
    await ctl.show({
      json: wireView('etcdserverpb.LeaseRevokeResponse', reply).json,
      simple: () => [`lease ${leaseText(ID)} revoked`],
      fields: () => headerFields(reply.header, ctl.globals.hex),
    })
  },
})

const timeToLiveCommand = command('timetolive', {
  usage: '<leaseID> [options]',
  about: 'Get lease information',
  flags: { keys: bool('Get keys attached to this lease') },
  run: async ({ args, flags, ctl }) => {
    const given = onlyArgument(args, 'lease timetolive command needs lease ID as argument')
    const request = { ID: readLease(given, BAD_ID), keys: flags.keys }
    const reply = await ctl.call(timeToLiveMethod, request, {
      kind: 'read',
      failure: 'badConnection',
    })
    await ctl.show(timeToLiveView(reply, flags.keys, ctl.globals.hex))
  },
})

function timeToLiveView(
  reply: LeaseTimeToLiveResponse,
  withKeys: boolean,
  hex: boolean,
): CtlResponseView {
  const { header, ID, TTL, grantedTTL, keys } = reply
  const spaced = keys.flatMap((key, at): CtlOutputLine[] => (at === 0 ? [key] : [' ', key]))
  const attached = withKeys ? [', attached keys([', ...spaced, '])'] : []
  const line = `lease ${leaseText(ID)} granted with TTL(${grantedTTL}s), remaining(${TTL}s)`
  const isGone = grantedTTL === 0 && TTL === -1
  return {
    simple: () => [isGone ? `lease ${leaseText(ID)} already expired` : lineOf(line, ...attached)],
    fields: () => [
      ...headerFields(header, hex),
      ...leaseFields(ID, hex),
      `"TTL" : ${TTL}`,
      `"GrantedTTL" : ${grantedTTL}`,
      ...keys.map((key) => `"Key" : ${quote(key)}`),
    ],
    json: () => ({
      ...headerObject(header),
      id: ID,
      ttl: TTL,
      'granted-ttl': grantedTTL,
      keys: keys.length === 0 ? null : keys,
    }),
    protobuf: () => headerBytes(header),
  }
}

const listCommand = command('list', {
  about: 'List all active leases',
  run: async ({ ctl }) => {
    const ways = { kind: 'read', failure: 'badConnection' } as const
    const { header, leases } = await ctl.call(leasesMethod, {}, ways)
    const { hex } = ctl.globals
    await ctl.show({
      simple: () => [`found ${leases.length} leases`, ...leases.map(({ ID }) => leaseText(ID))],
      fields: () => [
        ...headerFields(header, hex),
        ...leases.flatMap(({ ID }) => leaseFields(ID, hex)),
      ],
      json: () => ({ ...headerObject(header), leases: leases.map(({ ID }) => ({ id: ID })) }),
      protobuf: () => headerBytes(header),
    })
  },
})

/** `lease`: grants, revokes, shows and renews leases. */
export const leaseCommand: CtlCommand = commandGroup(
  'lease',
  'Grants, renews, lists or revokes leases',
  [grantCommand, revokeCommand, timeToLiveCommand, listCommand, keepAliveCommand],
)
