import { each, SETTLE, type Suite } from '../../steps.ts'
import { configMap, deployment } from './objects.ts'

const { create, update, merge, get, list, table, remove, removeAll } = configMap
const THREE = [
  create({ 'metadata.labels': { tier: 'front', rank: '1' } }),
  create({ 'metadata.name': 'b', 'metadata.labels': { tier: 'back', rank: '5' } }),
  create({ 'metadata.name': 'c' }),
]
const selected = (selector: string) => `?labelSelector=${encodeURIComponent(selector)}`

export const suite: Suite = {
  cases: {
    ...each((selector: string) => [...THREE, list(selected(selector))], {
      'label equals': 'tier==front',
      'label differs': 'tier!=front',
      'label in a set': 'tier in (front, back),rank notin (5)',
      'label exists': 'tier',
      'label is absent': '!tier',
      'label is greater': 'rank>2',
      'label is empty': 'tier=',
    }),
    ...each(list, {
      'selector with an open set': selected('tier in (a'),
      'selector with a colon': selected('tier:front'),
      'selector with an invalid value': selected('tier=a/b'),
      'selector with a trailing comma': selected('tier=a,'),
      'unknown field selector': '?fieldSelector=data.a=1',
      'field selector without an operator': '?fieldSelector=metadata.name',
      'empty list': '',
      'limit that is no number': '?limit=x',
      'invalid continue token': '?continue=x',
      'list at a version that is no number': '?resourceVersion=x',
      'match without a version': '?resourceVersionMatch=Exact',
      'unknown match': '?resourceVersion=1&resourceVersionMatch=Newest',
      'exact match of version 0': '?resourceVersion=0&resourceVersionMatch=Exact',
      'initial events in a list': '?sendInitialEvents=true',
      'invalid timeout': '?timeout=x',
      'unknown parameter': '?colour=red',
      'watch with a match': '?watch=true&resourceVersion=1&resourceVersionMatch=Exact',
      'watch with initial events and no match': '?watch=true&sendInitialEvents=true',
    }),
    ...each((query: string) => [...THREE, list(query)], {
      'field selector by name': '?fieldSelector=metadata.name!=b',
      'negative limit': '?limit=-1',
      'limit above the count': '?limit=10',
      'exact version': '?resourceVersion=$firstVersion&resourceVersionMatch=Exact',
      'version not older': '?resourceVersion=$version&resourceVersionMatch=NotOlderThan',
    }),
    'any version': [...THREE, SETTLE, list('?resourceVersion=0'), get('?resourceVersion=0')],
    pages: [...THREE, list('?limit=2'), remove(), list('?limit=2&continue=$continue')],
    'pages with a selector': [...THREE, list('?limit=1&labelSelector=tier')],
    'pages of a table': [...THREE, table('?limit=2')],
    'continue with a version': [
      ...THREE,
      list('?limit=2'),
      list('?continue=$continue&resourceVersion=$version'),
    ],
    'watch from a version': [
      ...THREE,
      merge({ 'metadata.labels.tier': null }),
      list('?watch=1&resourceVersion=$firstVersion&labelSelector=tier&timeoutSeconds=1'),
    ],
    'get of a missing object': get(),
    ...each((query: string) => create({ extra: 1 }, query), {
      'unknown field': '',
      'unknown field, strictly': '?fieldValidation=Strict',
      'unknown field, ignored': '?fieldValidation=Ignore',
      'unknown validation': '?fieldValidation=strict',
      'unknown dry run': '?dryRun=true',
      'long field manager': `?fieldManager=${'a'.repeat(129)}`,
    }),
    'unknown field in an invalid object': create({ extra: 1, 'metadata.name': 'A' }),
    'unknown nested fields, strictly': deployment.create(
      { 'spec.replica': 1, 'spec.template.spec.containers.0.Image': 'b' },
      '?fieldValidation=Strict',
    ),
    'unknown field in a patch': [create(), merge({ extra: 1 })],
    'unknown field in a patch, strictly': [
      create(),
      merge({ extra: 1 }, '?fieldValidation=Strict'),
    ],
    'update in a dry run': [create(), update({ 'data.a': '2' }, '?dryRun=All')],
    'update with an unknown dry run': [create(), update({}, '?dryRun=x')],
    'patch in a dry run': [create(), merge({ 'data.a': '2' }, '?dryRun=All')],
    'patch by force': [create(), merge({ 'data.a': '2' }, '?force=true')],
    'create in a dry run of what exists': [create(), create({}, '?dryRun=All')],
    'delete of a missing object': remove(),
    ...each((query: string) => [create(), remove(query)], {
      'delete in a dry run': '?dryRun=All',
      'delete with a grace period': '?gracePeriodSeconds=30',
      'delete with a grace period that is no number': '?gracePeriodSeconds=x',
      'delete that orphans': '?propagationPolicy=Orphan',
      'delete that orphans the old way': '?orphanDependents=true',
      'delete that cascades the old way': '?orphanDependents=false',
      'delete with an unknown policy': '?propagationPolicy=background',
    }),
    ...each((options: object) => [create(), remove('', options)], {
      'delete with the right preconditions': {
        preconditions: { uid: '$uid', resourceVersion: '$version' },
      },
      'delete with the wrong uid': { preconditions: { uid: '1' } },
      'delete with the wrong version': { preconditions: { resourceVersion: '1' } },
      'delete with both kinds of policy': { orphanDependents: true, propagationPolicy: 'Orphan' },
      'delete with a dry run in the body': { dryRun: ['All'] },
      'delete with an unknown dry run in the body': { dryRun: ['Some'] },
      'delete with typed options': { apiVersion: 'meta.k8s.io/v1', kind: 'DeleteOptions' },
    }),
    'delete with a policy in query and body': [
      create(),
      remove('?propagationPolicy=Orphan', { propagationPolicy: 'Background' }),
    ],
    'delete of a selection': [...THREE, removeAll('?labelSelector=tier'), list()],
    'delete of a collection in a dry run': [...THREE, removeAll('?dryRun=All'), list()],
    'delete of an empty collection': removeAll(),
  },
}
