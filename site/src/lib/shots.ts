// The form's field for few-shot examples. Like --num_fewshot, it takes "5" or "hellaswag=10,mmlu=5,0".
interface Shots { num_fewshot: number | null; task_fewshot?: Record<string, number> }

// Null if the text is malformed.
export function shot_fields(text: string): Shots | null {
  const named = new Map<string, number>();
  for (const part of text.trim() === '' ? [] : text.split(',')) {
    const found = /^(?:([^=]+)=)?\s*(\d+)$/.exec(part.trim());
    const name = found?.[1]?.trim() ?? '';
    if (!found || named.has(name)) return null;
    named.set(name, Number(found[2]));
  }
  const num_fewshot = named.get('') ?? null;
  named.delete('');
  return named.size > 0 ? { num_fewshot, task_fewshot: Object.fromEntries(named) } : { num_fewshot };
}

export function shots_text(rest: number | null | undefined, named: Record<string, number> = {}): string {
  return [...Object.entries(named).map((entry) => entry.join('=')), ...(typeof rest === 'number' ? [rest] : [])].join(',');
}
