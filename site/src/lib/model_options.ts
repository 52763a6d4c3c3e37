import type { Schemas } from './api.ts';

type WithOptions = Pick<Schemas['ModelRef'], 'options'>;
type Checkpoint = Pick<Schemas['ModelRef'], 'name' | 'label' | 'revision' | 'options' | 'is_directory'>;

// The server quotes a value that has a comma.
const kGgufOption = /(?:^|,)gguf_file=(?:"([^"]*)"|([^,]*))/;

/** The run's GGUF file within its folder or repository, if it has one. */
export function gguf_file({ options }: WithOptions): string | undefined {
  const found = kGgufOption.exec(options ?? '');
  return found?.[1] ?? found?.[2];
}

/** The run's adapter, such as "./lora" or "org/lora", if it has one. A folder's name has no slash. */
export function adapter_name({ options }: WithOptions): string | undefined {
  const found = /(?:^|,)peft=(?:"([^"]*)"|([^,]*))/.exec(options ?? '');
  const name = (found?.[1] ?? found?.[2])?.replace(/@[0-9a-f]+$/, '');
  return name === undefined || name.includes('/') ? name : `./${name}`;
}

/** A run's model, named so that the checkpoints of a sweep differ: "org/model@step1000", "./run-a/checkpoint-500" or "./q/m-Q8_0.gguf". */
export function checkpoint_label(model: Checkpoint): string {
  const { name, label, revision } = model;
  const file = gguf_file(model);
  const is_named = revision !== undefined && revision !== 'main' && !/^[0-9a-f]{40}$/.test(revision);
  return (label ?? name) + (file === undefined ? '' : (model.is_directory ? '/' : ':') + file) + (is_named ? `@${revision}` : '');
}

/** A run's model options without its GGUF file, which checkpoint_label() names. Empty if there are none. */
export function further_options({ options }: WithOptions): string {
  return (options ?? '').replace(kGgufOption, '').replace(/^,/, '');
}

/** Appends those options to `text`, so that the run's scores are not mistaken for the plain model's. */
export function with_options(text: string, model: WithOptions): string {
  const options = further_options(model);
  return options === '' ? text : `${text} with ${options}`;
}
