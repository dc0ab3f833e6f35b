FROM python:3.13-slim
WORKDIR /app
COPY requirements.txt main.py ./
RUN pip install -r requirements.txt
CMD ["python", "main.py"]
