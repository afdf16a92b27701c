import { relative } from 'node:path'
import protobuf from 'protobufjs'
import { protoFiles, type TableCodecProtocol } from '../proto-files.ts'
import type { FieldSchema, MessageSchema, MethodSchema } from '../schema.ts'
import { collect, describeEnum, describeMessage, describeService } from './describe.ts'
import { loadRoot } from './root.ts'

const SCALARS: Readonly<Record<string, string>> = {
  bool: 'boolean',
  bytes: 'Buffer',
  string: 'string',
}

/** A protocol's types and the tables for proto/tables, as texts by their paths in `folder`. */
export function tableTexts(
  part: TableCodecProtocol,
  folder: string,
): readonly (readonly [string, string])[] {
  const head = `// Generated from proto/${part} by \`node src/proto/generator/generate.ts\`. Do not edit.`
  const root = loadRoot(protoFiles(part))
  const messages = collect(root, protobuf.Type).map(describeMessage)
  const enums = collect(root, protobuf.Enum).map(describeEnum)
  const methods = collect(root, protobuf.Service).flatMap(describeService)
  const unions = enums.map(({ name, values }) => {
    const union = Object.keys(values).map((value) => `'${value}'`)
    return `/** ${name} */\nexport type ${simple(name)} = ${union.join(' | ')}`
  })
  const types = [head, ...unions, ...messages.map(messageType), methodsType(methods)]
  const tables = [
    head,
    `import type { ProtoFieldRow, ProtoMethodRow } from '${relative(folder, 'proto/tables/index.ts')}'\n` +
      `import type { Methods } from './messages.ts'`,
    table(
      'messageFields',
      'string, readonly ProtoFieldRow[]',
      'The fields of each message.',
      Object.fromEntries(messages.map(({ name, fields }) => [simple(name), fields.map(row)])),
    ),
    table(
      'enumValues',
      'string, Readonly<Record<string, number>>',
      'The values of each enum.',
      Object.fromEntries(enums.map(({ name, values }) => [simple(name), values])),
    ),
    table(
      'methodRows',
      'keyof Methods, ProtoMethodRow',
      'The service and messages of each method.',
      Object.fromEntries(methods.map((method) => [method.name, methodRow(method)])),
    ),
  ]
  return [
    [`${folder}/messages.ts`, types.join('\n\n')],
    [`${folder}/schemas.ts`, tables.join('\n\n')],
  ]
}

function simple(fullName: string): string {
  return fullName.slice(fullName.lastIndexOf('.') + 1)
}

function typeName({ message, enumeration, type }: FieldSchema): string {
  return simple(message ?? enumeration?.name ?? type)
}

function messageType({ name, fields }: MessageSchema): string {
  const lines = fields.map((field) => `readonly ${field.name}?: ${fieldType(field)} | undefined`)
  const body = lines.length === 0 ? 'Record<string, never>' : `{\n${lines.join('\n')}\n}`
  return `/** ${name} */\nexport type ${simple(name)} = ${body}`
}

function fieldType(field: FieldSchema): string {
  const isNamed = field.type === 'message' || field.type === 'enum'
  const item = isNamed ? typeName(field) : (SCALARS[field.type] ?? 'number')
  if (field.shape === 'map') return `Readonly<Record<string, ${item}>>`
  return field.shape === 'repeated' ? `readonly ${item}[]` : item
}

function methodsType(methods: readonly MethodSchema[]): string {
  const lines = methods.map(({ name, request, response }) => {
    return `${name}: { request: ${simple(request)}; response: ${simple(response)} }`
  })
  return `/** The messages of each method. */\nexport interface Methods {\n${lines.join('\n')}\n}`
}

function row(field: FieldSchema): readonly (string | number)[] {
  const { number, name, shape } = field
  return [
    number,
    name,
    typeName(field),
    ...(shape === 'map' || shape === 'repeated' ? [shape] : []),
  ]
}

function methodRow({ service, request, response }: MethodSchema): readonly string[] {
  return [service, simple(request), simple(response)]
}

function table(name: string, types: string, comment: string, rows: object): string {
  const text = JSON.stringify(rows)
  return `/** ${comment} */\nexport const ${name}: Readonly<Record<${types}>> = ${text}`
}
