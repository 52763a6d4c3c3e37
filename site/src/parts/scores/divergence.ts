// The scales and labels of the plot of KL divergence against size.
import type { Axis } from '../../lib/scale.ts';

export const kLeastDivergence = 1e-6;

// As the terminal prints it.
export const nats = (value: number) => value.toFixed(5);

// From one power of ten to another, as exponents. Smaller values than kLeastDivergence lie on its lower edge.
export function decades(values: number[]): Axis {
  const exponents = values.map((value) => Math.log10(Math.max(value, kLeastDivergence)));
  const low = Math.floor(Math.min(...exponents));
  return { low, high: Math.max(low + 1, Math.ceil(Math.max(...exponents)) + 0) };  // Never -0.
}

// "Q8_0" and "Q4_K_M" for "q/model-Q8_0.gguf" and "q/model-Q4_K_M.gguf".
export function distinct_names(models: string[]): string[] {
  const names = models.map((model) => model.replace(/ \(gguf_file=([^,]*)\)$/, '/$1').replace(/\.gguf$/i, ''));
  const starts = [...(names[0] ?? '').matchAll(names.length > 1 ? /[-/:. ]/g : /[/:]/g)].map((match) => names[0]!.slice(0, match.index + 1));
  const shared = starts.filter((start) => names.every((name) => name.startsWith(start) && name !== start)).at(-1) ?? '';
  return names.map((name) => name.slice(shared.length));
}

// The height of each point's label, in pixels. A label moves down if it would cover one that is less than `reach` to its side.
export function label_heights(points: { x: number; y: number }[], reach: number): number[] {
  const kLine = 13;
  const placed = points.map((point) => ({ ...point })), from_top = [...placed].sort((a, b) => a.y - b.y);
  from_top.forEach((label, i) => {
    label.y = Math.max(label.y, ...from_top.slice(0, i).filter((above) => Math.abs(above.x - label.x) < reach).map((above) => above.y + kLine));
  });
  return placed.map((label) => label.y);
}
