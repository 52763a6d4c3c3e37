def score(response: str, target: str) -> bool:
    return target.lower() in response.lower() and len(response.split()) <= 10
