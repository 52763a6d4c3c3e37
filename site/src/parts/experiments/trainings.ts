// Which trainings share a plot, and what each is called there.
import type { Schemas } from '../../lib/api.ts';

export type Training = Schemas['Training'];

// Those of `all` that measure the same as one of `own`, and are not the same runs.
export function other_trainings(own: Training[], all: Training[]): Training[] {
  const contains = (a: Training, b: Training) => b.series.points.every(({ job }) => a.series.points.some((point) => point.job === job));
  return all.filter((other) => {
    const alike = own.filter(({ plot }) => plot === other.plot);
    return alike.length > 0 && !alike.some((one) => contains(other, one) || contains(one, other));
  });
}

// A name for each training of one plot: its experiment's, and whatever tells it from a namesake. The latest comes first.
export function training_names(all: Training[]): string[] {
  const title = ({ name, source }: Training) => (name === '' ? source : name);
  const facts = [(one: Training) => one.source, (one: Training) => one.series.checkpoints, (one: Training) => one.series.dtype, (one: Training) => one.series.options];
  const names = all.map((one) => {
    const telling = facts.filter((fact) => all.some((other) => title(other) === title(one) && fact(other) !== fact(one)));
    return [title(one), ...telling.map((fact) => fact(one))].filter((text) => text !== '').join(', ');
  });
  return names.map((name, i) => {
    const later = names.slice(0, i).filter((other) => other === name).length;
    return later === 0 ? name : `${name}, earlier${later > 1 ? ` (${later})` : ''}`;
  });
}
