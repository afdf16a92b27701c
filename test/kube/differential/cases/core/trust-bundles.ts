import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { POD } from '../workloads/templates.ts'
import { CA_A, CA_B, LEAF } from './anchors.ts'

// 1.34 has this kind only as a beta version.
const BUNDLE = { apiVersion: 'certificates.k8s.io/v1beta1', kind: 'ClusterTrustBundle' }
const { create, merge } = stepsFor({ ...BUNDLE, spec: { trustBundle: CA_A } })
const SIGNER = 'example.com/ca'
const signed = stepsFor({
  ...BUNDLE,
  metadata: { name: 'example.com:ca:$id' },
  spec: { signerName: SIGNER, trustBundle: CA_A },
})
const projected = (all: readonly Edits[]) =>
  stepsFor(POD).create({
    'spec.volumes.0': {
      name: 'v',
      projected: { sources: all.map((one) => ({ clusterTrustBundle: { path: 'ca', ...one } })) },
    },
  })

export const suite: Suite = {
  cases: {
    ...each((trustBundle: string) => create({ 'spec.trustBundle': trustBundle }), {
      'has two anchors and a comment': `${CA_A}A comment.\n${CA_B}`,
      'has CRLF': CA_A.replaceAll('\n', '\r\n'),
      'is empty': '',
      'has only text': 'none',
      'repeats an anchor': CA_A + CA_B + CA_A,
      'has a leaf': CA_A + LEAF,
      'has a key': CA_A.replaceAll('CERTIFICATE', 'PUBLIC KEY'),
      'has headers': CA_A.replace('\n', '\nName: a\n\n'),
      'has no certificate in its block': CA_A.replace(/\n.{8}/, '\nAAAAAAAA'),
      'has broken base64': CA_A.replace('\n', '\n!'),
    }),
    'has a signer': signed.create(),
    'is not named after its signer': create({ 'spec.signerName': SIGNER }),
    'is named after a signer that it lacks': signed.create({ 'spec.signerName': undefined }),
    'has an invalid signer': create({ 'metadata.name': 'ca:$id', 'spec.signerName': 'ca' }),
    'changes its anchors': [create(), merge({ 'spec.trustBundle': CA_B })],
    'changes to a leaf': [create(), merge({ 'spec.trustBundle': LEAF })],
    'drops its signer': [signed.create(), signed.merge({ 'spec.signerName': null })],
    ...each(projected, {
      'is projected by name': [{ name: 'example.com:ca:a' }],
      'is projected by signer': [{ signerName: SIGNER, labelSelector: {}, optional: true }],
      'is projected by nothing': [{}],
      'is projected by both': [{ name: 'a', signerName: SIGNER }],
      'is projected by an invalid name': [{ name: 'A' }],
      'is projected by name and labels': [{ name: 'a', labelSelector: {} }],
      'is projected out of the volume': [{ name: 'a', path: '../a' }],
      'is projected twice to one file': [{ name: 'a' }, { name: 'b' }],
    }),
  },
  known: { 'kube-apiserver quotes an absent value as empty.': ['drops its signer'] },
}
