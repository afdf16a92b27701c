import { EMPTY_BYTES, equalBytes, never } from '../../../base/index.ts'
import {
  codec,
  EntryType,
  MessageType,
  zeros,
  type Entry as WireEntry,
  type Init,
  type Message as WireMessage,
} from '../../../proto/index.ts'
import type { Entry, Message, RaftProposal } from '../core/index.ts'
import { decodeConfChange, encodeConfChange } from '../log/index.ts'
import { TransportError } from './errors.ts'

const wire = codec('raftpb.Message')

type RaftWireFields = { -readonly [Name in keyof WireMessage]: WireMessage[Name] }

const wireTypes: Readonly<Record<Message['type'], number>> = {
  preVote: MessageType.MsgPreVote,
  vote: MessageType.MsgVote,
  preVoteReply: MessageType.MsgPreVoteResp,
  voteReply: MessageType.MsgVoteResp,
  append: MessageType.MsgApp,
  appendReply: MessageType.MsgAppResp,
  heartbeat: MessageType.MsgHeartbeat,
  heartbeatReply: MessageType.MsgHeartbeatResp,
  snapshot: MessageType.MsgSnap,
  timeoutNow: MessageType.MsgTimeoutNow,
  transferLeader: MessageType.MsgTransferLeader,
  propose: MessageType.MsgProp,
  readIndex: MessageType.MsgReadIndex,
  readIndexReply: MessageType.MsgReadIndexResp,
}

/** The context that etcd gives a vote request during a leadership transfer. */
const transferContext = new TextEncoder().encode('CampaignTransfer')
const unsureContext = new TextEncoder().encode('Unsure')

/**
 * Converts a raft message to raftpb.Message, using the fields as etcd does. Additions:
 * - A heartbeat's round, a read's id and a transfer's target are 8 big-endian bytes in `context`.
 * - Votes and their replies carry the commit index in `commit` and its term in `rejectHint`.
 * - An append that needs no reply sets `reject`.
 * - An unsure vote is a rejection with a `context`.
 */
export function toWire(message: Message): WireMessage {
  // Every message has the same shape, which keeps the encoder monomorphic.
  const fields: RaftWireFields = zeros['raftpb.Message']()
  fields.type = wireTypes[message.type]
  fields.from = message.from
  fields.to = message.to
  fields.term = message.term
  fill(fields, message)
  return fields
}

/** Encodes one message outside a frame. */
export function encodeMessage(message: Message): Uint8Array {
  return wire.encode(toWire(message))
}

function fill(fields: RaftWireFields, message: Message): void {
  switch (message.type) {
    case 'preVote':
    case 'vote':
      return void Object.assign(fields, encodeVote(message))
    case 'preVoteReply':
    case 'voteReply':
      return void Object.assign(fields, encodeVoteReply(message))
    case 'append':
      fields.logTerm = message.prevTerm
      fields.index = message.prevIndex
      fields.entries = message.entries.map(encodeEntry)
      fields.commit = message.commit
      fields.reject = message.quiet
      return
    case 'appendReply':
      fields.index = message.index
      fields.reject = message.reject
      fields.rejectHint = message.hintIndex
      fields.logTerm = message.hintTerm
      return
    case 'heartbeat':
      fields.commit = message.commit
      fields.context = encode64(BigInt(message.round))
      return
    case 'heartbeatReply':
      fields.context = encode64(BigInt(message.round))
      return
    case 'snapshot': {
      const { index, term, conf: confState } = message.snapshot
      fields.snapshot = { data: EMPTY_BYTES, metadata: { index, term, confState } }
      return
    }
    case 'timeoutNow':
      return
    case 'transferLeader':
      fields.context = encode64(message.transferee)
      return
    case 'propose':
      fields.entries = message.entries.map(encodeProposal)
      return
    case 'readIndex':
      fields.context = encode64(BigInt(message.readId))
      return
    case 'readIndexReply':
      fields.index = message.index
      fields.context = encode64(BigInt(message.readId))
      return
    default:
      return never(message)
  }
}

/**
 * The inverse of {@link encodeMessage}. Entries share memory with `bytes`, which hold little else.
 * Throws only DecodeError or TransportError `malformed`, whatever the input.
 */
export function decodeMessage(bytes: Uint8Array): Message {
  const found = wire.decodeShared(bytes)
  const { from, to } = found
  if (from === 0n || to === 0n) throw malformed('a message without a sender or recipient')
  const term = position(found.term)
  switch (found.type) {
    case MessageType.MsgPreVote:
      return { type: 'preVote', from, to, term, ...decodeVote(found) }
    case MessageType.MsgVote:
      return { type: 'vote', from, to, term, ...decodeVote(found) }
    case MessageType.MsgPreVoteResp:
      return { type: 'preVoteReply', from, to, term, ...decodeVoteReply(found) }
    case MessageType.MsgVoteResp:
      return { type: 'voteReply', from, to, term, ...decodeVoteReply(found) }
    case MessageType.MsgApp:
      return decodeAppend(found)
    case MessageType.MsgAppResp:
      return decodeAppendReply(found)
    case MessageType.MsgHeartbeat: {
      const commit = position(found.commit)
      return { type: 'heartbeat', from, to, term, commit, round: contextPosition(found) }
    }
    case MessageType.MsgHeartbeatResp:
      return { type: 'heartbeatReply', from, to, term, round: contextPosition(found) }
    case MessageType.MsgSnap:
      return { type: 'snapshot', from, to, term, snapshot: decodeSnapshot(found) }
    case MessageType.MsgTimeoutNow:
      return { type: 'timeoutNow', from, to, term }
    case MessageType.MsgTransferLeader:
      return { type: 'transferLeader', from, to, term, transferee: decode64(found.context) }
    case MessageType.MsgProp:
      return { type: 'propose', from, to, term, entries: found.entries.map(decodeProposal) }
    case MessageType.MsgReadIndex:
      return { type: 'readIndex', from, to, term, readId: contextPosition(found) }
    case MessageType.MsgReadIndexResp: {
      const index = position(found.index)
      return { type: 'readIndexReply', from, to, term, index, readId: contextPosition(found) }
    }
    default:
      throw malformed(`a message of a kind that members do not send: ${found.type}`)
  }
}

type RaftVoteMessage = Extract<Message, { type: 'vote' | 'preVote' }>

function encodeVote({
  lastIndex,
  lastTerm,
  transfer,
  ...known
}: RaftVoteMessage): Init<WireMessage> {
  const place = { index: lastIndex, logTerm: lastTerm, ...encodeKnown(known) }
  return transfer ? { ...place, context: transferContext } : place
}

function decodeVote(found: WireMessage) {
  const transfer = found.context.length > 0
  const place = { lastIndex: position(found.index), lastTerm: position(found.logTerm) }
  return { ...place, ...decodeKnown(found), transfer }
}

type VoteReply = Extract<Message, { type: 'voteReply' | 'preVoteReply' }>

function encodeVoteReply({ reject, unsure, ...known }: VoteReply): Init<WireMessage> {
  const answer = unsure === true ? { reject: true, context: unsureContext } : { reject }
  return { ...answer, ...encodeKnown(known) }
}

function decodeVoteReply(found: WireMessage) {
  const { context, reject } = found
  const answer = equalBytes(context, unsureContext)
    ? ({ reject: false, unsure: true } as const)
    : { reject }
  return { ...answer, ...decodeKnown(found) }
}

type VoteCommitFields = Pick<RaftVoteMessage, 'commit' | 'commitTerm'>

function encodeKnown({ commit, commitTerm }: VoteCommitFields): Init<WireMessage> {
  return { commit, rejectHint: commitTerm }
}

function decodeKnown({ commit, rejectHint }: WireMessage): VoteCommitFields {
  return { commit: position(commit), commitTerm: position(rejectHint) }
}

function decodeAppend(found: WireMessage): Message {
  const { from, to, term, reject: quiet } = found
  const prevIndex = position(found.index)
  const prevTerm = position(found.logTerm)
  const commit = position(found.commit)
  const entries = found.entries.map((entry, at) => decodeEntry(entry, prevIndex + 1 + at))
  return { type: 'append', from, to, term, prevIndex, prevTerm, entries, commit, quiet }
}

function decodeAppendReply(found: WireMessage): Message {
  const { from, to, term, reject } = found
  const index = position(found.index)
  const hintIndex = position(found.rejectHint)
  const hintTerm = position(found.logTerm)
  return { type: 'appendReply', from, to, term, index, reject, hintIndex, hintTerm }
}

function decodeSnapshot({ snapshot }: WireMessage) {
  const metadata = snapshot?.metadata
  const conf = metadata?.confState
  if (metadata === undefined || conf === undefined) throw malformed('a snapshot without metadata')
  return { index: position(metadata.index), term: position(metadata.term), conf }
}

function encodeEntry(entry: Entry): WireEntry {
  return wireEntry(entry, entry.term, entry.index)
}

function encodeProposal(proposal: RaftProposal): WireEntry {
  return wireEntry(proposal, 0, 0)
}

// Runs once per put and follower, so each object is built in one step and with one shape.
function wireEntry(proposal: RaftProposal, Term: number, Index: number): WireEntry {
  const { type, data } = proposal
  return type === 'normal'
    ? { Type: EntryType.EntryNormal, Term, Index, Data: data }
    : {
        Type: EntryType.EntryConfChangeV2,
        Term,
        Index,
        Data: encodeConfChange(proposal.change, data),
      }
}

function decodeEntry(found: WireEntry, indexDue: number): Entry {
  const index = position(found.Index)
  const term = position(found.Term)
  if (index !== indexDue) throw malformed('entries whose indexes are not consecutive')
  const proposal = decodeProposal(found)
  const { type, data } = proposal
  return type === 'normal'
    ? { type, index, term, data }
    : { type, index, term, change: proposal.change, data }
}

function decodeProposal({ Type, Data }: WireEntry): RaftProposal {
  switch (Type) {
    case EntryType.EntryNormal:
      return { type: 'normal', data: Data }
    case EntryType.EntryConfChangeV2:
      return conf(Data)
    default:
      throw malformed(`an entry of a kind that members do not write: ${Type}`)
  }
}

// The codec decodes an integer that is too large as MAX_SAFE_INTEGER. No log is that long, and such
// a term could not be incremented.
function position(value: number): number {
  if (value >= 0 && value < Number.MAX_SAFE_INTEGER) return value
  throw malformed('a term or index that is out of range')
}

function contextPosition({ context }: WireMessage): number {
  return position(Number(decode64(context)))
}

// A view of a new small array would move that array off the JavaScript heap.
const contextBytes = new Uint8Array(8)
const contextView = new DataView(contextBytes.buffer)

function encode64(value: bigint): Uint8Array {
  contextView.setBigUint64(0, value)
  return contextBytes.slice()
}

function decode64(bytes: Uint8Array): bigint {
  if (bytes.length !== 8) throw malformed('a context that is not 8 bytes')
  contextBytes.set(bytes)
  return contextView.getBigUint64(0)
}

function malformed(what: string): TransportError {
  return new TransportError('malformed', `a peer sent ${what}`)
}

function conf(bytes: Uint8Array): Extract<RaftProposal, { type: 'conf' }> {
  const { change, context: data } = decodeConfChange(bytes)
  return { type: 'conf', change, data }
}
