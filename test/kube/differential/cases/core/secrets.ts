import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { lifeCycle } from '../workloads/templates.ts'

const steps = stepsFor({ apiVersion: 'v1', kind: 'Secret', data: { word: 'b25l' } })
const { create, merge, apply, list } = steps
const typed = (type: string, stringData: object, edits: Edits = {}) =>
  create({ type: `kubernetes.io/${type}`, data: undefined, stringData, ...edits })
const ACCOUNT = { 'metadata.annotations': { 'kubernetes.io/service-account.name': 'default' } }
const pem = (type: string) => `-----BEGIN ${type}-----\nAAEC\n-----END ${type}-----\n`

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'data.word': 'dHdv' }),
    ...each(create, {
      'is empty': { data: undefined },
      'has plain text in data': { 'data.word': 'plain text' },
      'has base64 without padding': { 'data.word': 'YQ' },
      'has base64 with line breaks': { 'data.word': 'b25l\ndHdv\n' },
      'has an empty value': { 'data.word': '' },
      'has an invalid key': { data: { 'a/b': 'b25l' } },
      'has stringData': { stringData: { user: 'größe' } },
      'has one key in both maps': { stringData: { word: 'two' } },
      'has an invalid key in stringData': { stringData: { 'a b': 'c' } },
      'has a number in stringData': { stringData: { port: 5432 } },
      'has a type of its own': { type: 'helm.sh/release.v1' },
    }),
    'is for TLS without a key': typed('tls', { 'tls.crt': 'a' }),
    'is for TLS without data': typed('tls', {}),
    'is for TLS with empty values': typed('tls', { 'tls.crt': '', 'tls.key': '' }),
    'is for TLS without PEM': typed('tls', { 'tls.crt': 'a', 'tls.key': 'b' }),
    'is for TLS with its values swapped': typed('tls', {
      'tls.crt': pem('PRIVATE KEY'),
      'tls.key': pem('CERTIFICATE'),
    }),
    'is for TLS with a key that is not PEM': typed('tls', {
      'tls.crt': pem('CERTIFICATE'),
      'tls.key': 'b',
    }),
    'is for a registry': typed('dockerconfigjson', { '.dockerconfigjson': '{"auths":{}}' }),
    'is for a registry under the wrong key': typed('dockerconfigjson', { 'config.json': '{}' }),
    'is for a registry without JSON': typed('dockerconfigjson', { '.dockerconfigjson': 'x' }),
    'is for a registry in the old format': typed('dockercfg', { '.dockercfg': '{}' }),
    'is for a registry in the old format without data': typed('dockercfg', {}),
    'is for basic authentication': typed('basic-auth', { username: 'a' }),
    'is for basic authentication without data': typed('basic-auth', { user: 'a' }),
    'is for SSH': typed('ssh-auth', { 'ssh-privatekey': 'a' }),
    'is for SSH with an empty key': typed('ssh-auth', { 'ssh-privatekey': '' }),
    'is for a token': typed('service-account-token', {}, ACCOUNT),
    'is for a token without an account': typed('service-account-token', {}),
    'changes its type': [create(), merge({ type: 'example.com/other' })],
    'is patched with stringData': [create(), merge({ 'stringData.word': 'two' })],
    'is applied with stringData twice': [
      apply({ data: undefined, stringData: { a: '1', b: '2' } }),
      apply({ data: undefined, stringData: { a: '3' } }),
    ],
    'changes immutable data': [create({ immutable: true }), merge({ 'stringData.word': 'two' })],
    'stops being immutable': [create({ immutable: true }), merge({ immutable: null })],
    'is listed by type': [create(), list('?fieldSelector=type%3DOpaque')],
  },
}
