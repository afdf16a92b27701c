import { createHash } from 'node:crypto'
import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { MalformedObjectError } from '../../api/malformed-object-error.ts'
import type { ApiTypeSchema } from '../../api/schema.ts'
import { metadataOf, nameOf } from '../../api/metadata.ts'
import { hasDefaults, withDefaults } from '../../api/defaults.ts'
import type { ApiKind, Subresource } from '../../api/kinds.ts'
import { isServedDefinition } from './definition-status.ts'
import { structuralType } from './structural-schema.ts'
import { isObject, objectsOf, partOf, textIn, textsOf } from '../../api/json.ts'

const STORED = ['delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch']
const KEEPS_ALL = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
const OF_OBJECT = ['get', 'patch', 'update']

/** The kinds that a CustomResourceDefinition adds: one per served version, by version priority. */
export function customKinds(definition: JsonObject): readonly CustomKind[] {
  if (!isServedDefinition(definition)) return []
  const kinds = allVersions(definition)
  const types = new Map(kinds.map(({ apiVersion, schema }) => [apiVersion, schema()]))
  // Only a change of the definition can leave stored objects with unknown fields.
  const hasChanged = Number(metadataOf(definition)['generation']) > 1
  // Defaults come from the version that the object is stored in, which need not be served.
  const fill = (stored: JsonObject): JsonObject => {
    const type = types.get(textIn(stored, 'apiVersion'))
    if (type === undefined) return stored
    return withDefaults(type, hasChanged ? pruned(type, stored) : stored)
  }
  const filled = hasChanged || [...types.values()].some(hasDefaults) ? fill : undefined
  // What a webhook returns gets no defaults, so those of the stored object come before the call.
  const all: readonly CustomKind[] = kinds.map((kind) => ({
    ...kind,
    ...(kind.webhook === undefined ? { filled } : { filledForWebhook: filled }),
    storedAs: () => all.find((one) => one.apiVersion === kind.storageVersion),
  }))
  return all.filter(({ isServed }) => isServed)
}

/** An object whose fields no longer have the schema's types is served as it was stored. */
function pruned(type: ApiTypeSchema, stored: JsonObject): JsonObject {
  try {
    return canonicalObject(type, stored, { known: { metadata: metadataOf(stored) } })
  } catch (error) {
    if (error instanceof MalformedObjectError) return stored
    throw error
  }
}

/** The warning of a deprecated version. By default it names the best version that is newer. */
function deprecationOf(spec: JsonObject, entry: JsonObject): string | undefined {
  if (entry['deprecated'] !== true) return undefined
  const shown = (version: string): string =>
    `${textIn(spec, 'group')}/${version} ${textIn(partOf(spec, 'names'), 'kind')}`
  const own = textIn(entry, 'name')
  const [best = own] = objectsOf(spec['versions'])
    .filter(({ served, deprecated }) => served === true && deprecated !== true)
    .map((other) => textIn(other, 'name'))
    .toSorted(compareVersions)
  const advice = compareVersions(best, own) < 0 ? `; use ${shown(best)}` : ''
  return textIn(entry, 'deprecationWarning') || `${shown(own)} is deprecated${advice}`
}

function allVersions(definition: JsonObject): readonly Omit<CustomKind, 'storedAs'>[] {
  const spec = partOf(definition, 'spec')
  const names = partOf(spec, 'names')
  const group = textIn(spec, 'group')
  const conversion = partOf(spec, 'conversion')
  const stored = objectsOf(spec['versions']).find(({ storage }) => storage === true)
  const storageVersion = `${group}/${textIn(stored ?? {}, 'name')}`
  return objectsOf(spec['versions'])
    .toSorted((a, b) => compareVersions(textIn(a, 'name'), textIn(b, 'name')))
    .map((entry): Omit<CustomKind, 'storedAs'> => {
      const version = textIn(entry, 'name')
      const apiVersion = `${group}/${version}`
      const kind = textIn(names, 'kind')
      const openApi = partOf(partOf(entry, 'schema'), 'openAPIV3Schema')
      // Only a definition that kube-apiserver has stored long ago prunes nothing.
      const pruning = spec['preserveUnknownFields'] === true ? KEEPS_ALL : openApi
      const type = structuralType(`${group}.${version}.${kind}`, pruning)
      const plural = textIn(names, 'plural')
      return {
        group,
        version,
        apiVersion,
        kind,
        listKind: textIn(names, 'listKind') || `${kind}List`,
        plural,
        singular: textIn(names, 'singular') || kind.toLowerCase(),
        shortNames: textsOf(names['shortNames']),
        categories: textsOf(names['categories']),
        isNamespaced: spec['scope'] === 'Namespaced',
        isServed: entry['served'] === true,
        verbs: STORED,
        storageVersionHash: hashOf(`${storageVersion}/${kind}`),
        subresources: subresourcesOf(apiVersion, kind, partOf(entry, 'subresources')),
        schema: () => type,
        definition: nameOf(definition),
        openApi,
        deprecation: deprecationOf(spec, entry),
        columns: objectsOf(entry['additionalPrinterColumns']),
        selectableFields: objectsOf(entry['selectableFields']).map((field) => {
          return textIn(field, 'jsonPath').replace(/^\./, '')
        }),
        scale: isObject(partOf(entry, 'subresources')['scale'])
          ? partOf(partOf(entry, 'subresources'), 'scale')
          : undefined,
        storageVersion,
        webhook: conversion['strategy'] === 'Webhook' ? partOf(conversion, 'webhook') : undefined,
      }
    })
}

/** The hash by which discovery shows that the storage version has changed. */
function hashOf(storedKind: string): string {
  return createHash('sha256').update(storedKind).digest().toString('base64', 0, 8)
}

/** A kind defined by a CRD. */
export interface CustomKind extends ApiKind {
  /** The CRD's name. */
  readonly definition: string
  readonly isServed: boolean
  readonly listKind: string
  readonly openApi: JsonObject
  readonly columns: readonly JsonObject[]
  /** The JSON paths of the scale subresource. */
  readonly scale: JsonObject | undefined
  readonly storageVersion: string
  /** The kind of that version, which need not be served. */
  readonly storedAs: () => CustomKind | undefined
  /** In place of `filled`, for an object that is about to be converted by the webhook. */
  readonly filledForWebhook?: ApiKind['filled']
  /** The conversion webhook; undefined for the strategy `None`. */
  readonly webhook: JsonObject | undefined
}

function subresourcesOf(
  apiVersion: string,
  kind: string,
  said: JsonObject,
): readonly Subresource[] {
  const verbs = OF_OBJECT
  return [
    ...(said['status'] === undefined ? [] : [{ name: 'status', apiVersion, kind, verbs }]),
    ...(said['scale'] === undefined
      ? []
      : [{ name: 'scale', apiVersion: 'autoscaling/v1', kind: 'Scale', verbs }]),
  ]
}

/** Kubernetes' version priority: GA, then beta, then alpha, and higher numbers first. */
export function compareVersions(a: string, b: string): number {
  const left = rank(a)
  const right = rank(b)
  for (const [at, value] of left.entries()) {
    const difference = (right[at] ?? 0) - value
    if (difference !== 0) return difference
  }
  return a < b ? -1 : 1
}

function rank(version: string): readonly number[] {
  const [, major, stage, minor] = /^v(\d+)(?:(alpha|beta)(\d+))?$/.exec(version) ?? []
  if (major === undefined) return [-1]
  return [stage === undefined ? 2 : stage === 'beta' ? 1 : 0, Number(major), Number(minor ?? 0)]
}
