/**
 * What a shell, restic or rclone would understand, and a file of settings passes on as it is. As a
 * path, each would be a new folder on the member's own disk.
 */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/^["'`“”‘’]|["`“”]$/, 'without quotes'],
  [/^\s|\s$|[\p{Cc}\p{Cf}]/u, 'without spaces around it, or invisible characters'],
  [/\s#/, 'without a comment after it'],
  [/^~|^\$|\$[{(]|^%\w+%/, 'in full, because only a shell expands ~ and variables'],
  [/^-/, 'and not another flag'],
  [/^s3:\/\/.*\?/, 'without a query; the endpoint and the region are settings of their own'],
  [
    /^(?!s3:\/\/)(?i:[a-z][a-z\d]*:|[^/]*:[/\\]|s3\/\/|[^/]*\.amazonaws\.com(?:\/|$))/,
    'and no other kind of address; write ./ before a folder of that name',
  ],
]

/**
 * What the text should be, if it can only be a mistake for a place of backups. The result does not
 * quote the text, which may hold a secret.
 */
export function placeMistake(text: string): string | undefined {
  const mistake = MISTAKES.find(([pattern]) => pattern.test(text))
  return mistake && `a folder or s3://BUCKET/PREFIX, ${mistake[1]}`
}
