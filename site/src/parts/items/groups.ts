// The group that an address names: the label, field, tool or value of a column whose answers are listed.

export interface GroupQuery { group: string; part?: string; group_by?: string }
// What a row of scores is about. Without `part`, `column` is one of the user's file.
export interface Grouping { part?: string | undefined; column: string }

export const kNoGroup = { group: null, part: null };

// As the API's parameters.
export function group_of(query: URLSearchParams): GroupQuery | undefined {
  const group = query.get('group'), part = query.get('part'), group_by = query.get('group_by');
  if (group === null) return undefined;
  return part !== null ? { group, part } : group_by === null ? undefined : { group, group_by };
}

// The changes to an address that list a group.
export function group_changes({ part, column }: Grouping, key: string): Record<string, string> {
  return part === undefined ? { group: key, group_by: column } : { group: key, part };
}

// The isolates keep a right-to-left name from reordering the words around it.
export function group_words({ group, part, group_by }: GroupQuery): string {
  return `\u2068${part ?? group_by ?? ''}\u2069 “\u2068${group.replace(/ #[0-9a-f]{8}$/, '')}\u2069”`;
}
