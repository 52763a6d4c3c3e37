"""The documents of the tasks in this folder."""

import datasets

CITIES = {"France": "Paris", "Iceland": "Reykjavík", "Japan": "東京", "Peru": "Lima", "Kenya": "Nairobi"}


def rows(**_):
    documents = [{"country": country, "city": city} for country, city in CITIES.items()]
    return {"test": datasets.Dataset.from_list(documents[:2]), "train": datasets.Dataset.from_list(documents[2:])}
